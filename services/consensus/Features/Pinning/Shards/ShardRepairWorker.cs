using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Gives every sharded root in the pinset the parts that it lacks, and raises those that are weaker than it. Parts fall behind when changes
/// of several peers meet, and when an older peer has written the root. Older peers also leave the lower blocks of a long list unpinned.
/// Each pass ends with the <see cref="LeftoverShardRemover"/>.
/// </summary>
public sealed class ShardRepairWorker(
    IConsensus consensus, IClusterDagReader dags, ShardPlanner planner, ShardListRepairer lists, LeftoverShardRemover leftovers,
    RemovalGate gate, ClusterOptions settings, TimeProvider timeProvider, Random random, ILogger logger) : IWorker
{
    /// <summary>A pass reads every part, so the pause after it is this many times as long.</summary>
    private static readonly WorkRest Rest = new(10) { Max = TimeSpan.FromMinutes(1) };

    // One peer's write is enough for all, so they do not begin at the same moment.
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromMinutes(2);

    /// <summary>The number of faulty parts that each root had in the last pass, if it had any.</summary>
    private Dictionary<Cid, int> _faults = [];

    private TimeSpan _pause;
    private ulong _sequence;
    private bool _hasWaited;

    /// <inheritdoc/>
    public string Name => "shard-repair";

    /// <inheritdoc/>
    public Pace FirstStep => settings.FollowerMode ? Pace.Done : Pace.Busy;

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _hasWaited = !_hasWaited;
        if (_hasWaited)
            return Pace.After(_pause + MinDelay + ((MaxDelay - MinDelay) * random.NextDouble()));
        var start = timeProvider.GetTimestamp();
        var pace = await RunOnceAsync(cancellationToken);
        _pause = Rest.After(timeProvider.GetElapsedTime(start));
        return pace;
    }

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => consensus.State.WaitForChangeAsync(_sequence, cancellationToken);

    /// <summary>Checks all roots, and repairs those that have as many faults as in the pass before.</summary>
    /// <remarks>v1.1.6 removes the shards of a file one by one and the root last. Such a removal must not be undone.</remarks>
    public async Task<Pace> RunOnceAsync(CancellationToken cancellationToken)
    {
        _sequence = consensus.State.Totals.Sequence;
        var (earlier, faults, lost, isComplete) = (_faults, new Dictionary<Cid, int>(), new List<Pin>(), true);
        if (consensus.State.Totals.CountOf(PinType.Meta) > 0)
        {
            await consensus.StateMergedAsync(cancellationToken);
            using var snapshot = consensus.State.CreateSnapshot();
            await foreach (var (root, list, error) in dags.ReadListsAsync(consensus.State, snapshot.ListShardedRoots(), cancellationToken))
            {
                isComplete &= list is not null;
                if (error is not null && ShardLists.IsLost(error))
                    lost.Add(root);
                if (list is null)
                    continue;
                leftovers.Remember(root.Cid, list, snapshot.Find);
                if (list.Parts.Count(part => IsFaulty(snapshot.Find(part), root)) is not (> 0 and var count))
                    continue;
                faults[root.Cid] = count;
                if (earlier.GetValueOrDefault(root.Cid) == count)
                    await RepairAsync(root, list, cancellationToken);
            }
        }

        await RebuildListsAsync(lost, cancellationToken);
        _faults = faults;

        // A list that cannot be read may name any shard.
        isComplete = isComplete && await leftovers.RemoveAsync(cancellationToken);
        return faults.Except(earlier).Any() ? Pace.Busy : isComplete && faults.Count == 0 ? Pace.Idle : Pace.IdleFor(RetryInterval);
    }

    private static bool IsFaulty(Pin? part, Pin root) =>
        part is null || (part.Type is PinType.Shard or PinType.ClusterDag && ShardRule.Raise(part, root) is not null);

    private async Task RebuildListsAsync(List<Pin> roots, CancellationToken cancellationToken)
    {
        var found = roots.Count > 0 ? lists.Find(roots.Select(root => root.Reference).ToHashSet()) : [];
        foreach (var root in roots.Where(root => found.ContainsKey(root.Reference)))
        {
            await StoreListAsync(found[root.Reference], cancellationToken);
            PinningLog.ListRebuilt(logger, root.Cid);
            await RepairAsync(root, found[root.Reference], cancellationToken);
        }
    }

    private async Task RepairAsync(Pin root, ShardList list, CancellationToken cancellationToken)
    {
        // The blocks of the list may have been collected since this peer read them.
        if (!list.Pages.Append(list.ClusterDag).All(consensus.State.Contains))
            await StoreListAsync(list, cancellationToken);
        await consensus.SynchronizeAsync(cancellationToken);
        await ReturnAsync(root, list, cancellationToken);
        await RaiseAsync(root, list, cancellationToken);
        leftovers.Remember(root.Cid, list, consensus.State.Find);
    }

    /// <summary>This only adds pins, so it needs no majority. A peer that is cut off may well have the last copies.</summary>
    private async Task ReturnAsync(Pin root, ShardList list, CancellationToken cancellationToken)
    {
        var operations = await planner.PlanReturnAsync(root, list, cancellationToken);
        operations.RemoveAll(operation => consensus.State.Contains(operation.Cid));
        if (operations.Count == 0 || !IsCurrent(root))
            return;
        await gate.CommitAsync(operations, cancellationToken);
        PinningLog.ShardsReturned(logger, operations.Count, root.Cid);
    }

    /// <summary>This chooses holders, and a peer that is cut off would replace those that it cannot see.</summary>
    private async Task RaiseAsync(Pin root, ShardList list, CancellationToken cancellationToken)
    {
        if (!list.Parts.Select(consensus.State.Find).Any(part => part is not null && IsFaulty(part, root))
            || await gate.TryGetRepairPermitAsync(cancellationToken) is not { } permit)
        {
            return;
        }

        var sequence = consensus.State.Totals.Sequence;
        var raised = await planner.RaiseAsync(root, list, cancellationToken);
        raised.RemoveAll(part => consensus.State.LastChangeOf(part.Cid) > sequence);
        if (raised.Count > 0 && IsCurrent(root) && await permit.TryCommitAsync(raised.ConvertAll(StateOperation.Put), cancellationToken))
            PinningLog.ShardsRaised(logger, raised.Count, root.Cid);
    }

    private bool IsCurrent(Pin root) => consensus.State.Find(root.Cid) is { Type: PinType.Meta } present
        && (present.Reference, present.Options.Replication, present.Options.ExpireAt)
            == (root.Reference, root.Options.Replication, root.Options.ExpireAt);

    /// <summary>A full or absent IPFS daemon must not keep the parts from returning, because other peers are releasing them.</summary>
    private async Task StoreListAsync(ShardList list, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(StoreTimeout, timeProvider, cancellationToken);
        try
        {
            await lists.StoreAsync(list, deadline.Token);
        }
        catch (Exception error) when (error is ClusterException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            PinningLog.ListNotStored(logger, list.ClusterDag, error.Message);
        }
    }
}
