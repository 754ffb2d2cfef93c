using Cluster.Consensus.Clients;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Census;

/// <summary>
/// Finds the sharded files whose faults no count of a shard shows: a shard that is not in the pinset, one that asks for fewer copies than
/// the file, or a list of shards that is lost. Thread-safe.
/// </summary>
public sealed class ShardedRootCheck(PinStore state, IClusterDagReader dags, TimeProvider timeProvider)
{
    /// <summary>The reports of the peers are open meanwhile, and wait for a minute at most.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>Returns the counts of the faulty roots. A root that cannot be checked in time is unavailable too.</summary>
    public async Task<Dictionary<Cid, CopyCount>> FindFaultsAsync(StateSnapshot snapshot, CancellationToken cancellationToken)
    {
        Dictionary<Cid, CopyCount> faults = [];
        if (snapshot.Totals.CountOf(PinType.Meta) == 0)
            return faults;
        using var deadline = new Deadline(Timeout, timeProvider, cancellationToken);
        var done = 0;
        try
        {
            await foreach (var (root, list, error) in dags.ReadListsAsync(state, snapshot.ListShardedRoots(), deadline.Token))
            {
                done++;
                if ((list is null ? CountUnread(snapshot, root, error!) : Count(snapshot, root, list)) is { } count)
                    faults[root.Cid] = count;
            }
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            foreach (var root in snapshot.ListShardedRoots().Skip(done))
                faults[root.Cid] = CreateCount(root, good: 0);
        }

        return faults;
    }

    /// <summary>If the local IPFS daemon is down or has a corrupt block, the count of the cluster DAG's own pin shows that.</summary>
    private static CopyCount? CountUnread(StateSnapshot snapshot, Pin root, ClusterException error) =>
        ShardLists.IsLost(error) || snapshot.Find(root.Reference) is null ? CreateCount(root, good: 0) : null;

    private static CopyCount? Count(StateSnapshot snapshot, Pin root, ShardList list)
    {
        var lowest = list.Shards.Select(shard => snapshot.Find(shard) is { } pin ? GetMinCopies(pin) : 0).DefaultIfEmpty().Min();
        return lowest < GetMinCopies(root) ? CreateCount(root, lowest) : null;
    }

    private static int GetMinCopies(Pin pin) => pin.IsOnAllPeers ? int.MaxValue : Math.Max(1, pin.Options.Replication.Minimum);

    private static CopyCount CreateCount(Pin root, int good) => new(
        good == 0 ? PinHealth.Unavailable : PinHealth.Degraded, good, Math.Max(good + 1, root.Options.Replication.Minimum),
        GoodElsewhere: good, IsOnLeaving: false, HasFault: true);
}
