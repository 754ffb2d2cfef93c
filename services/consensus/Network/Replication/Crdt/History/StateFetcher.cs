using System.Collections.Concurrent;
using Cluster.Hosting.Workers;
using Cluster.Pinset.CrdtStore;
using Crdt;
using Crdt.States;
using Libp2p;
using Retries;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Merges a trusted peer's state when missing nodes are deleted everywhere, and when a peer with a limit joins.</summary>
internal sealed class StateFetcher(HistoryDependencies dependencies, IStateExchange protocol, BlockFetcher blocks) : IWorker
{
    private const int MaxConcurrentProbes = 8;

    private readonly CrdtWriter _writer = dependencies.Writer;
    private readonly CrdtStoreReader _set = new(dependencies.Store);
    private readonly TimeSpan _interval = dependencies.Options.HistoryInterval;
    private MissingLink[] _missing = [];
    private int _failures;
    private bool _wasEmpty;
    private long _merges;

    public string Name => "crdt-state-merger";

    public TimeSpan RetryDelay => _interval;

    /// <summary>The completed merges since the start. Thread-safe.</summary>
    internal long Merges => Interlocked.Read(ref _merges);

    private bool NeedsAllBlocks => dependencies.Options.MaxHistoryBytes == 0 || dependencies.LegacyPeers.Remembered.Count > 0;

    /// <summary>Time for which a node may be missing. The longer one lets bitswap try all peers, also those of older versions.</summary>
    private TimeSpan MinDelay => NeedsAllBlocks ? _interval * 3 : _interval / 5;

    /// <summary>Deals with the nodes that have been missing since the last step, and notes those that are missing now.</summary>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var (isJoining, wasMissing) = (_wasEmpty && !NeedsAllBlocks, _missing);
        (_wasEmpty, _missing) = (false, []);
        await FinishAsync(cancellationToken);
        if (isJoining)
            await TryMergeAsync(protocol.GetSources(), cancellationToken);
        if (wasMissing.Length > 0)
            await ResolveAsync(wasMissing, cancellationToken);

        _missing = [.. MissingLink.ReadAll(_set).Take(StateProtocol.MaxLinks)];
        if (_missing.Length > 0)
            return Pace.After(new Backoff(MinDelay, MinDelay + (_interval * 3)).After(_failures));
        _failures = 0;
        _writer.SetStateDue(false);
        return Pace.Idle;
    }

    public async Task WaitAsync(CancellationToken cancellationToken) => _wasEmpty = await _writer.WaitForMissingAsync(cancellationToken);

    private async Task ResolveAsync(MissingLink[] wasMissing, CancellationToken cancellationToken)
    {
        var stalled = Array.FindAll(wasMissing, link => link.IsMissingIn(_set));
        var sources = stalled.Length > 0 ? await FindSourcesAsync(stalled, cancellationToken) : [];
        _failures = await TryMergeAsync(sources, cancellationToken) || stalled.Length == 0 ? 0 : _failures + 1;
    }

    /// <summary>Returns the peers that have merged a node whose block no peer has.</summary>
    private async Task<PeerId[]> FindSourcesAsync(MissingLink[] links, CancellationToken cancellationToken)
    {
        var responses = new ConcurrentDictionary<PeerId, BlockAvailability[]>();
        await Parallel.ForEachAsync(
            protocol.GetSources(),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentProbes, CancellationToken = cancellationToken },
            async (peer, token) => responses[peer] = await protocol.ProbeAsync(peer, links, token) ?? new BlockAvailability[links.Length]);
        int[] lost = [.. Enumerable.Range(0, links.Length).Where(i => responses.All(each => each.Value[i] != BlockAvailability.Stored))];

        // The order of the keys differs between processes, which would keep a simulated seed from repeating.
        return [.. responses.Keys.Order().Where(peer => lost.Any(i => responses[peer][i] == BlockAvailability.Deleted))];
    }

    /// <summary>Merges the state of one of some peers. If they all fail, the merge stays due.</summary>
    private async Task<bool> TryMergeAsync(PeerId[] sources, CancellationToken cancellationToken)
    {
        _writer.SetStateDue(sources.Length > 0);
        dependencies.Random.Shuffle(sources);
        foreach (var peer in sources)
        {
            var hasBegun = await TryBeginAsync(peer, cancellationToken);
            await FinishAsync(cancellationToken);
            if (hasBegun)
                return true;
        }

        return false;
    }

    private async Task<bool> TryBeginAsync(PeerId peer, CancellationToken cancellationToken)
    {
        HistoryLog.Fetching(dependencies.Logger, peer);

        // Each page would wait behind nodes that the state makes needless.
        blocks.Pause();
        try
        {
            var pages = await protocol.DownloadAsync(
                peer,
                (number, page) => _writer.RunAsync((_, set, _) => StateMerge.Stage(set, number, page), cancellationToken),
                cancellationToken);
            await _writer.RunAsync((core, set, output) => core.BeginStateMerge(set, pages, output), cancellationToken);
            return true;
        }
        catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException or CrdtFormatException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            HistoryLog.NotFetched(dependencies.Logger, peer, e is OperationCanceledException ? "it sent nothing in time" : e.Message);
            return false;
        }
        finally
        {
            blocks.Resume();
        }
    }

    /// <summary>Completes a merge that has begun, also before a restart, or discards an incomplete state.</summary>
    private async Task FinishAsync(CancellationToken cancellationToken)
    {
        if (!StateMerge.HasStagedPages(_set))
            return;
        if (!StateMerge.IsRunning(_set))
        {
            await _writer.RunAsync(static (_, set, _) => StateMerge.Discard(set), cancellationToken);
            return;
        }

        while (StateMerge.IsRunning(_set))
            await _writer.RunAsync(static (core, set, output) => core.ContinueStateMerge(set, output), cancellationToken);
        _writer.SetStateDue(false);
        HistoryLog.Merged(dependencies.Logger, NeedsAllBlocks ? LogLevel.Warning : LogLevel.Information);
        dependencies.LegacyPeers.AlertIfShutOut();
        Interlocked.Increment(ref _merges);
        dependencies.Store.Database.Compact([dependencies.Store.DagKeyPrefix, .. StateMerge.Prefix]);
    }
}
