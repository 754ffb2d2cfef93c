using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Builds the index of the Pinning Service API's lists before the first list needs it: after an import, after an upgrade, and when a
/// pinset outgrows what a list can index itself. A peer without that API builds it only if a gRPC client asks for a list. Thread-safe.
/// </summary>
public sealed class ListIndexWorker(IConsensus consensus, ClusterOptions options, TimeProvider timeProvider) : IWorker
{
    /// <summary>Writes wait for a page, which takes a few milliseconds at this size.</summary>
    private const int PageRows = 250;

    /// <summary>The build begins well before lists would have to wait, so that they do not while a pinset grows.</summary>
    private const int MinRows = ListIndexProgress.MaxRowsOnDemand / 4;

    /// <summary>The pause between two looks at a pinset that is changing.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly Signal _requested = new();
    private volatile bool _isRequested;
    private ulong _seenSequence;

    /// <inheritdoc/>
    public string Name => "list-index";

    /// <summary>The part of the index that is built, in percent, if lists have to wait for the rest. Otherwise null.</summary>
    public int? Percent =>
        IsWanted && consensus.State.Lists.GetProgress() is var progress && (progress.DelaysLists || (_isRequested && !progress.IsBuilt))
            ? progress.Percent
            : null;

    private bool IsWanted => options.ServesPinningService || _isRequested;

    /// <summary>Returns a snapshot whose index is built. A small rest of the index is built first.</summary>
    /// <exception cref="ClusterException">Too much is left. The worker builds it, and the caller should try again.</exception>
    public async Task<StateSnapshot> CreateSnapshotAsync(CancellationToken cancellationToken)
    {
        for (var rows = 0; ; rows += PageRows)
        {
            var snapshot = consensus.State.CreateSnapshot();
            var progress = snapshot.Lists.Progress;
            if (progress.IsBuilt)
                return snapshot;
            snapshot.Dispose();

            // The estimate is too low if many of the rows that the build has passed were removed.
            if (progress.DelaysLists || rows > 2 * ListIndexProgress.MaxRowsOnDemand)
            {
                _isRequested = true;
                _requested.Set();
                var message = $"this peer is building the index for lists ({progress.Percent} % done); try again later";
                throw new ClusterException(ClusterErrorKind.Unavailable, message);
            }

            cancellationToken.ThrowIfCancellationRequested();
            consensus.State.Lists.BuildPage(PageRows);
            await Task.Yield();
        }
    }

    /// <inheritdoc/>
    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _requested.Reset();
        _seenSequence = consensus.State.Totals.Sequence;
        var progress = consensus.State.Lists.GetProgress();
        if (progress.IsBuilt || !(_isRequested || (IsWanted && progress.Rows >= MinRows)))
            return Task.FromResult(Pace.Idle.NotBefore(CheckInterval));

        // The pause leaves the pinset to writers, who need the same lock.
        var started = timeProvider.GetTimestamp();
        consensus.State.Lists.BuildPage(PageRows);
        return Task.FromResult(Pace.After(timeProvider.GetElapsedTime(started) / 2));
    }

    /// <inheritdoc/>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        // A replacement of the pinset drops the index, and counts as a change too.
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var first = await Task.WhenAny(
            consensus.State.WaitForChangeAsync(_seenSequence, ended.Token), _requested.WhenSet.WaitAsync(ended.Token));
        await ended.CancelAsync();
        await first;
    }
}
