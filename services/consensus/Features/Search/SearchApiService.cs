using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Grpc.Core;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>The contract <c>SearchService</c>.</summary>
public sealed class SearchApiService(
    IConsensus consensus,
    ICopyReportSource reports,
    CensusApiService mapper,
    IClusterDagReader dags,
    IPinTracker tracker,
    IRemotePeers remote,
    LocalPeer local,
    KnownMembers knownMembers,
    MetricCache metrics,
    ClusterOptions options,
    ShardedRootCheck roots,
    TimeProvider timeProvider) : V1.SearchService.SearchServiceBase
{
    private readonly CopyCensus _census =
        new(consensus, new TimedReportSource(reports, timeProvider), knownMembers, metrics, options, roots, timeProvider);

    /// <inheritdoc/>
    public override async Task<V1.SearchPinsResponse> SearchPins(V1.SearchPinsRequest request, ServerCallContext context)
    {
        if (context.GetScope().Owner is { } owner)
        {
            if (request.Owner.Length > 0 && request.Owner != owner)
                return new V1.SearchPinsResponse();
            request.Owner = owner;
        }

        await consensus.SynchronizeAsync(context.CancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();
        return await new PinSearch(snapshot, request, _census, timeProvider).RunAsync(context.CancellationToken);
    }

    /// <inheritdoc/>
    public override async Task<V1.CountPinsResponse> CountPins(V1.CountPinsRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        var (scope, cancellationToken) = (context.GetScope(), context.CancellationToken);
        Cid[] cids = [.. request.Cids.Select(cid => cid.ToCid())];
        await consensus.SynchronizeAsync(cancellationToken);
        var counts = await CountAsync(cids, cancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();
        return new V1.CountPinsResponse { Counts = { await Task.WhenAll(cids.Select(GetAsync)) } };

        async Task<V1.PinCount> GetAsync(Cid cid)
        {
            var count = counts.GetValueOrDefault(cid);
            if (scope.Owner is not { } owner)
                return count ?? await CountShardedAsync(snapshot.Find(cid), cancellationToken);
            if (snapshot.Owned.FindNewest(owner, cid) is not { } own)
                return new();
            if (RequestStatus.GetFailure(own, snapshot.Find(cid)) is var failure && (count is null || failure is not null))
                count = CreateEmpty(failure ?? "");

            // The shared pin may have the higher minimum of another user.
            if (own.Replication.Minimum > 0)
                count.Pin.Needed = own.Replication.Minimum;
            return count;
        }
    }

    /// <inheritdoc/>
    public override async Task<V1.CheckUnpinsResponse> CheckUnpins(V1.CheckUnpinsRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Pins.Count);
        await consensus.SynchronizeAsync(context.CancellationToken);
        var checker = new UnpinChecker(consensus, dags, GetStatusAsync, GetName, timeProvider);
        var checks = await checker.CheckAsync(context.GetScope(), request.Pins, context.CancellationToken);
        return new V1.CheckUnpinsResponse { Checks = { checks } };
    }

    private static V1.PinCount CreateEmpty(string error) => new() { Pin = new() { Needed = 1 }, Error = error };

    private string GetName(PeerId peer) => metrics.PingOf(peer).PeerName is { Length: > 0 } name ? name : peer.ToString();

    private ValueTask<V1.PinInfo> GetStatusAsync(PeerId peer, Cid cid, CancellationToken cancellationToken) => peer == local.Id
        ? tracker.StatusAsync(cid, consensus.State.LastChangeOf(cid), cancellationToken)
        : remote.TrackerOf(peer).StatusAsync(cid, 0, cancellationToken);

    private async Task<Dictionary<Cid, V1.PinCount>> CountAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        var counts = new Dictionary<Cid, V1.PinCount>();
        await _census.TakeAsync(new CensusQuery { Cids = cids, Measure = true, StartsWithHolders = true }, pin =>
        {
            var counted = mapper.ToMessage(pin);
            counted.Name = "";
            counts[pin.Pin.Cid] = new() { Pin = counted, Size = pin.Copies.Select(copy => copy.Size).DefaultIfEmpty().Max() };
            return new(true);
        }, cancellationToken);
        return counts;
    }

    /// <summary>Counts a pin that the census has left out. Sharded content has as many copies as its worst shard.</summary>
    private async Task<V1.PinCount> CountShardedAsync(Pin? pin, CancellationToken cancellationToken)
    {
        if (pin is not { Type: PinType.Meta })
            return pin is null ? new() : CreateEmpty("");
        using var deadline = new Deadline(TimedReportSource.Timeout, timeProvider, cancellationToken);
        IReadOnlyList<Cid> shards;
        try
        {
            shards = await dags.ReadShardsAsync(consensus.State, pin.Reference, deadline.Token);
        }
        catch (Exception error) when (error is ClusterException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return CreateEmpty($"could not read the list of its shards: {error.Message}");
        }

        var whole = new V1.PinCount { Pin = new() { Good = shards.Count > 0 ? int.MaxValue : 0, Needed = 1 } };
        foreach (var chunk in shards.Chunk(CopyLimits.MaxCids))
        {
            var counts = await CountAsync(chunk, cancellationToken);
            foreach (var shard in chunk)
            {
                var count = counts.GetValueOrDefault(shard)?.Pin ?? new();
                whole.Pin.Good = Math.Min(whole.Pin.Good, count.Good);
                whole.Pin.Needed = Math.Max(whole.Pin.Needed, count.Needed);
                whole.Size += consensus.State.Find(shard)?.Options.ShardSize ?? 0;
            }
        }

        return whole;
    }
}
