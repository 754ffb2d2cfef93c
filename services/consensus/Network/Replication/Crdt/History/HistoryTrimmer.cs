using Cluster.Hosting.Workers;
using Cluster.Pinset.CrdtStore;
using Crdt;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Deletes the oldest nodes of the CRDT's history at intervals, so that the rest fits into <see cref="CrdtOptions.MaxHistoryBytes"/>. The
/// pinset does not change by that. A peer that still needs deleted nodes merges this peer's whole state instead.
/// </summary>
internal sealed class HistoryTrimmer(HistoryDependencies dependencies, IStateExchange stateExchange) : IWorker
{
    /// <summary>The number of intervals before the first round. The members must be known by then, because some may forbid it.</summary>
    private const int StartIntervals = 4;

    /// <summary>The deleted bytes that justify a compaction once nothing more is being deleted.</summary>
    private const long MinIdleCompactionBytes = 256 << 10;

    /// <summary>The same while every round deletes more, so that a compaction would soon have to be repeated.</summary>
    private const long MinBusyCompactionBytes = 64 << 20;

    private readonly long _maxBytes = dependencies.Options.MaxHistoryBytes;
    private readonly TimeSpan _interval = dependencies.Options.HistoryInterval;
    private string _loggedBlockers = "";
    private ulong _heightAtLastRound;
    private long _deletedSinceCompaction;

    public string Name => "crdt-history-trimmer";

    public Pace FirstStep => _maxBytes > 0 ? Pace.After(_interval * StartIntervals) : Pace.Done;

    public TimeSpan RetryDelay => _interval;

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (await MayDeleteAsync(cancellationToken))
        {
            var deletedBytes = await DeleteOldestNodesAsync(cancellationToken);
            CompactIfWorthwhile(deletedBytes, cancellationToken);
        }

        return Pace.After(_interval);
    }

    /// <summary>Returns whether no trusted peer depends on the old nodes at the moment.</summary>
    private async Task<bool> MayDeleteAsync(CancellationToken cancellationToken)
    {
        // Peers of older versions cannot merge a state, so they can catch up only from the complete history.
        var blockers = string.Join(", ", await dependencies.LegacyPeers.FindBlockersAsync(cancellationToken));
        var hasBlockers = blockers.Length > 0;
        if (hasBlockers && blockers != _loggedBlockers)
            HistoryLog.LimitRests(dependencies.Logger, blockers);
        _loggedBlockers = blockers;

        // A peer that is receiving the state will then need the nodes that were written during the transfer.
        if (stateExchange.IsServingTrustedPeer)
        {
            HistoryLog.TrimDelayed(dependencies.Logger);
            return false;
        }

        return !hasBlockers;
    }

    /// <summary>Deletes nodes until the history fits its limit or only recent ones are left, and returns their bytes.</summary>
    private async Task<long> DeleteOldestNodesAsync(CancellationToken cancellationToken)
    {
        // Nodes that were written since the last round stay even beyond the limit. Other peers may still be fetching them, and would have
        // to merge the whole state after every burst of writes.
        var firstKeptHeight = _heightAtLastRound;
        _heightAtLastRound = dependencies.Writer.Height;

        var store = new CrdtStoreReader(dependencies.Store);
        long deletedBytes = 0;
        while (BlockHistory.Read(store).Bytes > _maxBytes)
        {
            // Each transaction deletes a bounded batch, so that pins are committed in between.
            long batchBytes = 0;
            await dependencies.Writer.RunAsync(
                (crdt, transaction, _) => batchBytes = crdt.Trim(transaction, _maxBytes, firstKeptHeight), cancellationToken);
            if (batchBytes == 0)
                break;
            deletedBytes += batchBytes;
            _deletedSinceCompaction += batchBytes;
        }

        if (deletedBytes > 0)
            HistoryLog.Trimmed(dependencies.Logger, deletedBytes, firstKeptHeight);
        return deletedBytes;
    }

    /// <summary>
    /// Returns the space of deleted nodes to the file system. RocksDB does that only by rewriting the nodes that stay, so this waits until
    /// at least half as much has been deleted as the history may hold.
    /// </summary>
    private void CompactIfWorthwhile(long deletedInThisRound, CancellationToken cancellationToken)
    {
        var minBytes = deletedInThisRound == 0 ? MinIdleCompactionBytes : MinBusyCompactionBytes;
        if (_deletedSinceCompaction < Math.Max(_maxBytes / 2, minBytes))
            return;
        _deletedSinceCompaction = 0;
        var store = dependencies.Store;
        foreach (var prefix in MerkleCrdt.GetHistoryPrefixes())
        {
            cancellationToken.ThrowIfCancellationRequested();
            store.Database.Compact([store.DagKeyPrefix, prefix]);
        }
    }
}
