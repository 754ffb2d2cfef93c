using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>CensusService</c>.</summary>
public sealed class CensusApiService(
    ICopyCensus census, ICopyConfirmer confirmer, IConsensus consensus, KnownMembers knownMembers, LocalPeer local, MetricCache metrics,
    IClusterDagReader dags, FollowerSampler sampler, PassedSamples samples, TimeProvider timeProvider)
    : V1.CensusService.CensusServiceBase
{
    private const int MaxPageBytes = 64 << 10;

    private readonly SharedCount _refreshedCount = new(census, new CensusQuery { Refresh = true });

    /// <inheritdoc/>
    public override async Task<V1.CountCopiesResponse> CountCopies(V1.CountCopiesRequest request, ServerCallContext context)
    {
        var summary = await CountAsync(request, context.CancellationToken);
        return new V1.CountCopiesResponse
        {
            Pins = { summary.Pins.ToDictionary(pins => (int)pins.Key, pins => pins.Value) },
            LastCopies = summary.LastCopies,
            Verifying = summary.Verifying,
            Peers = { summary.Peers.Select(ToMessage) },
        };
    }

    /// <inheritdoc/>
    public override async Task ListCopies(
        V1.ListCopiesRequest request, IServerStreamWriter<V1.ListCopiesResponse> responseStream, ServerCallContext context)
    {
        var (page, bytes) = (new V1.ListCopiesResponse(), 0);
        var query = await CreateQueryAsync(request.Stopping, context.CancellationToken);
        if (!request.After.IsEmpty)
            query = query with { After = request.After.ToCid(), Refresh = false };
        if (request.Health is not PinHealth.Unspecified and var health)
            query = query with { Filter = count => count.Health == health };
        if (request.Stopping.Count == 0)
            await census.TakeAsync(query with { VisitsRoots = true }, AddAsync, context.CancellationToken);
        else
            await CreateStopCheck().WalkAsync(query, AddIfAtRiskAsync, context.CancellationToken);
        await responseStream.WriteAsync(page, context.CancellationToken);

        async ValueTask<bool> AddIfAtRiskAsync(PinCensus pin, StopRisk risk) =>
            risk is StopRisk.None or StopRisk.NothingStored || await AddAsync(pin);

        async ValueTask<bool> AddAsync(PinCensus pin)
        {
            page.Pins.Add(ToMessage(pin));
            bytes += page.Pins[^1].CalculateSize();
            if (bytes >= MaxPageBytes)
            {
                await responseStream.WriteAsync(page, context.CancellationToken);
                (page, bytes) = (new V1.ListCopiesResponse(), 0);
            }

            return true;
        }
    }

    /// <inheritdoc/>
    public override async Task<V1.GetCopiesResponse> GetCopies(V1.GetCopiesRequest request, ServerCallContext context)
    {
        var cid = request.Cid.ToCid();
        var stored = await GetStoredCidsAsync(cid, context.CancellationToken);
        List<V1.CountedPin> counts = [];
        foreach (var chunk in stored.Distinct().Chunk(CopyLimits.MaxCids))
            await census.TakeAsync(new CensusQuery { Cids = chunk, Refresh = true }, AddAsync, context.CancellationToken);
        if (consensus.State.Find(cid) is { Type: PinType.Meta } root)
            return new() { Pin = ShardedCopies.Count(root, stored, counts) };
        return counts is [var count]
            ? new() { Pin = count }
            : throw ClusterException.NotPinned();

        ValueTask<bool> AddAsync(PinCensus pin)
        {
            counts.Add(ToMessage(pin));
            return new(true);
        }
    }

    /// <inheritdoc/>
    public override async Task<V1.ListPeerNamesResponse> ListPeerNames(V1.ListPeerNamesRequest request, ServerCallContext context) =>
        new V1.ListPeerNamesResponse { Peers = { (await GetPeersAsync(context.CancellationToken)).Select(ToMessage) } };

    /// <summary>A file whose list of shards is lost has no shard that could be counted.</summary>
    private async Task<IReadOnlyList<Ipld.Cid>> GetStoredCidsAsync(Ipld.Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            return await dags.GetStoredCidsAsync(consensus.State, cid, cancellationToken);
        }
        catch (ClusterException error) when (ShardLists.IsLost(error))
        {
            return [];
        }
    }

    private StopCheck CreateStopCheck() => new(census, confirmer, new StopCheckOptions(), timeProvider);

    private async Task<CensusSummary> CountAsync(V1.CountCopiesRequest request, CancellationToken cancellationToken)
    {
        if (request is { Stopping.Count: 0, Silent.Count: 0, WithoutRefresh: false })
            return await _refreshedCount.TakeAsync(cancellationToken);
        var query = await CreateQueryAsync(request.Stopping, cancellationToken) with
        {
            Refresh = !request.WithoutRefresh,
            Silent = [.. request.Silent.Select(static peer => peer.ToPeerId())],
        };
        return request.Stopping.Count > 0
            ? await CreateStopCheck().CountAsync(query, cancellationToken)
            : await census.TakeAsync(query, null, cancellationToken);
    }

    private async Task<PeerId[]> GetPeersAsync(CancellationToken cancellationToken)
    {
        var members = await consensus.PeersAsync(cancellationToken);
        var known = await knownMembers.GetQuorumAsync(cancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();

        // A drained peer that has stopped is neither a member nor allocated, but its job is still to be cancelled.
        var withJobs = consensus.State.Jobs.All.Where(job => job.Type is ClusterJobType.Drain or ClusterJobType.Maintenance)
            .Select(job => job.Peer);
        return [.. members.Union(known.Members).Union(snapshot.GetAllocatedPeers()).Union(withJobs)];
    }

    private async Task<CensusQuery> CreateQueryAsync(IEnumerable<ByteString> stopping, CancellationToken cancellationToken)
    {
        PeerId[] peers = [.. stopping.Select(peer => peer.ToPeerId())];

        // A wrong ID, such as that of an IPFS daemon, holds nothing and would always be safe to stop.
        if (peers.Except(await GetPeersAsync(cancellationToken)).ToArray() is [var unknown, ..])
            throw new ClusterException(ClusterErrorKind.NotFound, $"{unknown} is not a peer of this cluster, and has no allocations");
        return new CensusQuery
        {
            Leaving = peers,
            Refresh = true,
            Filter = peers.Length > 0 ? null : static count => count.Health != PinHealth.Healthy,
        };
    }

    private V1.NamedPeer ToMessage(PeerId peer) =>
        new() { Id = peer.ToByteString(), Name = peer == local.Id ? local.Name : metrics.PingOf(peer).PeerName };

    private V1.CountCopiesResponse.Types.Holder ToMessage(PeerCensus peer) => new()
    {
        Peer = ToMessage(peer.Peer),
        Presence = peer.Presence,
        Error = peer.Error,
        Follower = sampler.Covers(peer.Peer),
        Sampled = Math.Min(samples.Counts.GetValueOrDefault(peer.Peer), peer.Copies.GetValueOrDefault(CopyState.Good)),
        Copies = { peer.Copies.ToDictionary(copies => (int)copies.Key, copies => copies.Value) },
    };

    internal V1.CountedPin ToMessage(PinCensus pin) => new()
    {
        Cid = pin.Pin.Cid.ToByteString(),
        Name = pin.Pin.Options.Name,
        Health = pin.Count.Health,
        Good = pin.Count.Good,
        Needed = pin.Count.Needed,
        Holders = { pin.Copies.Select(ToMessage) },
    };

    private V1.CountedPin.Types.Holder ToMessage(PeerCopy copy) => new()
    {
        Peer = ToMessage(copy.Peer),
        Copy = new()
        {
            State = copy.State,
            Error = copy.Error,
            Since = copy.Since?.ToMessage(),
            Size = copy.Size,
            CheckedAt = copy.CheckedAt?.ToMessage(),
            Verified = copy.IsVerified,
            Attempts = copy.Attempts,
            Fetch = copy.Fetch,
            FetchRoute = copy.Route,
        },
    };
}
