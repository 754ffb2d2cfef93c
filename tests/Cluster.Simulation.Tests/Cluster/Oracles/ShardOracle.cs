using Cluster.Consensus.Copies;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks by the blocks on the disks that a sharded file is not called healthy or restored without its bytes, and that a purge takes no
/// shard of another file. Unlike the checks of <see cref="Oracle"/>, these also hold for bytes that no promise protects.
/// </summary>
internal sealed class ShardOracle(SimCluster cluster)
{
    /// <summary>Begins a count of copies. Call the result if <c>health copies</c> has passed.</summary>
    public Action BeginHealthCheck(Machine asked)
    {
        var lost = cluster.Files.Where(file => IsListed(asked, file)).SelectMany(file => file.Shards, (file, shard) => (file, shard))
            .Where(each => cluster.Oracle.HasHadCopy(each.shard) && !IsPinned(each.shard))
            .Select(each => (each.file, each.shard, Stamp: GetStamp(each.shard), Change: GetLastChange(asked, each.file))).ToList();
        return () =>
        {
            foreach (var (file, shard, stamp, change) in lost)
            {
                if (asked.Replica is not null && GetLastChange(asked, file) == change && GetStamp(shard) == stamp && !IsPinned(shard))
                    cluster.Fail($"check 10: health copies has passed, but {asked} lists {file}, and no peer has {shard}");
            }
        };
    }

    /// <summary>Begins a restore. Call the result if the peer has said that the content is back.</summary>
    public Action BeginRestore(PeerProcess asked, IEnumerable<Content> contents)
    {
        var gone = contents.Where(content => !IsStored(asked, content)).Select(content => (content, Stamp: GetStamp(content))).ToList();
        return () =>
        {
            cluster.Count("confirmed restores");
            foreach (var (content, stamp) in gone)
            {
                if (GetStamp(content) == stamp && !IsStored(asked, content))
                    cluster.Fail($"check 11: a restore is confirmed, but no peer has the blocks of {content}", content);
            }
        };
    }

    /// <summary>Begins the purge of a file. Call the result when the trackers have had the time to unpin.</summary>
    public Action BeginPurge(Machine asked, ShardedFile purged)
    {
        purged.WasPurged = true;
        var kept = cluster.Files.Where(file => !file.WasPurged && cluster.Oracle.GetLedger(file.Root) is { IsUnused: false } ledger
                && !ledger.IsUncertain && ledger.IsKnownTo(asked))
            .SelectMany(file => file.Shards.Intersect(purged.Shards), (file, shard) => (file, shard))
            .Select(each => (each.file, each.shard, Holders: cluster.Machines.FindAll(machine => machine.Repo.Keeps(each.shard)))).ToList();
        return () =>
        {
            // No grace that has begun in this run can have ended yet.
            if (cluster.Scheduler.Now >= cluster.Settings.Tracker.UnpinGrace)
                return;
            foreach (var (file, shard, holders) in kept.Where(each => each.Holders.Count > 0 && !each.file.WasPurged))
            {
                cluster.Count("purges beside a shared shard");
                if (!holders.Append(asked).Any(cluster.Oracle.IsDisturbed) && !IsPinned(shard))
                    cluster.Fail($"check 12: the purge of {purged} has taken {shard}, which {file} needs");
            }
        };
    }

    /// <summary>Returns a part of a wanted file that a peer does not list, with the reason. Null if there is none.</summary>
    public (Content Content, string Reason)? FindUnsettled()
    {
        // A peer can tell the parts of a file only from its list.
        foreach (var file in cluster.Files.Where(file => cluster.Oracle.GetLedger(file.Root).IsWanted))
        {
            if (!file.Shards.Any(IsPinned) || cluster.Oracle.CountCopies(file.List) == 0)
                continue;
            foreach (var (part, machine) in file.Parts.SelectMany(_ => cluster.Machines, (part, machine) => (part, machine)))
            {
                if (!machine.Replica!.State.Contains(part.Root.Cid))
                    return (part, $"check 10: {machine} does not list {part}, although {file} is still wanted");
            }
        }

        return null;
    }

    private static bool IsListed(Machine machine, ShardedFile file) =>
        machine.Replica?.State.Find(file.Root.Root.Cid) is { Type: Model.PinType.Meta };

    private static ulong GetLastChange(Machine machine, ShardedFile file) =>
        IsListed(machine, file) ? machine.Replica!.State.LastChangeOf(file.Root.Root.Cid) : 0;

    private int GetStamp(Content content) => cluster.Oracle.CountChanges(content);

    private bool IsPinned(Content content) => cluster.Machines.Exists(machine => machine.Repo.Pins.Contains(content));

    /// <summary>The copy of a follower that lies counts until it fails a sample.</summary>
    private bool IsStored(PeerProcess asked, Content content) => cluster.Machines.Exists(machine => content.Blocks.All(machine.Repo.Has)
        || (machine.IsLying && machine.Repo.Pins.Contains(content) && !asked.Get<SampleMisses>().IsFailing(machine.Id)));
}
