using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>Counts the copies of single pins, as their caller may see them.</summary>
internal sealed class PinCounter(
    IConsensus consensus, TimedCensus timed, CopyQueries mapper, IClusterDagReader dags, TimeProvider timeProvider)
{
    /// <summary>Returns a count for each CID, in their order. It is empty if the caller has no such pin.</summary>
    public async Task<V1.PinCount[]> CountAsync(PinScope scope, Cid[] cids, CancellationToken cancellationToken)
    {
        var counts = await TakeCensusAsync(cids, cancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();
        return await Task.WhenAll(cids.Select(GetAsync));

        async Task<V1.PinCount> GetAsync(Cid cid)
        {
            var count = counts.GetValueOrDefault(cid);
            if (scope.Owner is not { } owner)
            {
                var pin = snapshot.Find(cid);
                count ??= await CountShardedAsync(pin, cancellationToken);
                if (pin is { Options.HasExpiry: false })
                    count.ExpireAt = snapshot.Requests.GetExpiry(pin).ToMessage();
                return count;
            }

            if (snapshot.Owned.FindReadable(owner, cid) is not { } own)
                return new();
            if (RequestStatus.GetFailure(own, snapshot.Find(cid)) is var failure && (count is null || failure is not null))
                count = CreateEmpty(failure ?? "");

            // The shared pin may have the higher minimum of another user.
            if (own.Replication.Minimum > 0)
                count.Pin.Needed = own.Replication.Minimum;
            var kept = snapshot.Requests.ListKeptVersions(own).TakeLast(RequestStatus.MaxListedVersions);
            count.KeptVersions.Add(kept.Select(static version => version.Cid.ToByteString()));
            return count;
        }
    }

    private static V1.PinCount CreateEmpty(string error) => new() { Pin = new() { Needed = 1 }, Error = error };

    private async Task<Dictionary<Cid, V1.PinCount>> TakeCensusAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        var counts = new Dictionary<Cid, V1.PinCount>();
        await timed.Census.TakeAsync(new CensusQuery { Cids = cids, Measure = true, StartsWithHolders = true }, pin =>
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
        using var deadline = new Deadline(SlowPeers.MinPatience, timeProvider, cancellationToken);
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
            var counts = await TakeCensusAsync(chunk, cancellationToken);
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
