using Cluster.Pinset.CrdtStore;
using Crdt;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Keeps the blocks within <see cref="CrdtOptions.MaxHistoryBytes"/>, unless a trusted peer needs them all.</summary>
internal sealed class HistoryTrimmer(HistoryDependencies dependencies, IStateExchange protocol)
{
    /// <summary>Intervals after the start in which the members become known.</summary>
    private const int StartIntervals = 4;

    private const long MinIdleCompactionBytes = 256 << 10;
    private const long MinBusyCompactionBytes = 64 << 20;

    private readonly long _maxBytes = dependencies.Options.MaxHistoryBytes;
    private string _blockers = "";
    private ulong _lastHeight;
    private long _uncompactedBytes;

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var intervals = StartIntervals; _maxBytes > 0; intervals = 1)
        {
            try
            {
                await Task.Delay(dependencies.Options.HistoryInterval * intervals, dependencies.TimeProvider, cancellationToken);
                if (await MayTrimAsync(cancellationToken))
                    await TrimAsync(cancellationToken);
            }
            catch (Exception e)
            {
                if (cancellationToken.IsCancellationRequested)
                    return;
                HistoryLog.NotTrimmed(dependencies.Logger, e.Message);
            }
        }
    }

    private async Task<bool> MayTrimAsync(CancellationToken cancellationToken)
    {
        var blockers = string.Join(", ", await dependencies.LegacyPeers.FindBlockersAsync(cancellationToken));
        if (blockers.Length > 0 && blockers != _blockers)
            HistoryLog.LimitRests(dependencies.Logger, blockers);
        _blockers = blockers;
        if (!protocol.IsServingTrustedPeer)
            return blockers.Length == 0;
        HistoryLog.TrimDelayed(dependencies.Logger);
        return false;
    }

    private async Task TrimAsync(CancellationToken cancellationToken)
    {
        var (store, before) = (dependencies.Store, _uncompactedBytes);
        var set = new CrdtStoreReader(store);

        // The nodes of the last interval stay, so that a burst does not make the other peers merge the state.
        (var below, _lastHeight) = (_lastHeight, dependencies.Writer.Height);
        for (var deleted = 1L; deleted > 0 && BlockHistory.Read(set).Bytes > _maxBytes; _uncompactedBytes += deleted)
            await dependencies.Writer.RunAsync((core, keys, _) => deleted = core.Trim(keys, _maxBytes, below), cancellationToken);
        var isIdle = _uncompactedBytes == before;
        if (!isIdle)
            HistoryLog.Trimmed(dependencies.Logger, _uncompactedBytes - before, below);

        // A compaction rewrites the blocks that stay, so it waits until it frees a fair share.
        if (_uncompactedBytes < Math.Max(_maxBytes / 2, isIdle ? MinIdleCompactionBytes : MinBusyCompactionBytes))
            return;
        _uncompactedBytes = 0;
        foreach (var prefix in MerkleCrdt.GetHistoryPrefixes())
        {
            cancellationToken.ThrowIfCancellationRequested();
            store.Database.Compact([store.DagKeyPrefix, prefix]);
        }
    }
}
