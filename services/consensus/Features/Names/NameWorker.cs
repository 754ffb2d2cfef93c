using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Names;

/// <summary>A worker that runs when sites or their names change, and never on a pinset that is known to be stale.</summary>
internal abstract class NameWorker(IConsensus consensus) : IWorker
{
    /// <summary>The interval at which a peer that does not coordinate checks whether it has to take over.</summary>
    protected static readonly TimeSpan TakeoverInterval = TimeSpan.FromSeconds(30);

    private Task _sitesChanged = Task.CompletedTask;
    private Task _namesChanged = Task.CompletedTask;
    private bool _isCaughtUp;

    /// <inheritdoc/>
    public abstract string Name { get; }

    protected NameState Names => consensus.State.Names;

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!_isCaughtUp)
            await consensus.CaughtUpAsync(cancellationToken);
        _isCaughtUp = true;
        await consensus.StateMergedAsync(cancellationToken);
        var sites = consensus.State.Sites.Current;
        (_sitesChanged, _namesChanged) = (sites.WhenReplaced, Names.WhenChanged);
        return await StepAsync(sites, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = cancellationToken.Register(cancelled.SetResult);
        await Task.WhenAny(_sitesChanged, _namesChanged, cancelled.Task);
        cancellationToken.ThrowIfCancellationRequested();
    }

    protected abstract Task<Pace> StepAsync(SiteCatalog sites, CancellationToken cancellationToken);
}
