using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Retries;

namespace Cluster.Consensus.Users;

/// <summary>Runs the <see cref="RequestAuditor"/> over one queue, for as long as that has requests.</summary>
internal sealed class RequestAuditWorker(
    SizeQueue queue, RequestAuditor auditor, PinStore state, INetworkView network, TimeProvider timeProvider) : IWorker
{
    /// <summary>The ratio of a pause to the pass before it, so that a long queue takes about a twentieth of the time.</summary>
    private const int DelayFactor = 20;

    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);

    /// <summary>A fetch that has waited in a queue must be stopped soon after it has passed a quota.</summary>
    private static readonly TimeSpan MaxFetchDelay = TimeSpan.FromSeconds(15);

    /// <summary>Content whose holders are away may stay unmeasured for long, so it is asked for less and less often.</summary>
    private static readonly Backoff IdleDelays = new(MinDelay, TimeSpan.FromMinutes(1));

    private Task _changed = Task.CompletedTask;
    private TimeSpan _backoff = MinDelay;

    /// <summary>The end of the last pass over the running fetches, and the pause after it.</summary>
    private (long EndedAt, TimeSpan Pause) _lastPass;

    public string Name => queue == SizeQueue.Fetching ? "fetch-audit" : "size-audit";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        // A clock that is ahead of most peers' gives up no fetch early.
        var now = timeProvider.GetUtcNow() - network.ClockLead;
        if (queue == SizeQueue.Fetching && timeProvider.GetElapsedTime(_lastPass.EndedAt) < _lastPass.Pause)
        {
            await auditor.MeasureWatchedAsync(now, cancellationToken);
            return Pace.After(MinDelay);
        }

        _backoff = _changed.IsCompleted ? MinDelay : IdleDelays.Next(_backoff);
        _changed = state.Owners.WhenChanged;
        var started = timeProvider.GetTimestamp();
        var hasWaited = await auditor.MeasureAsync(queue, now, cancellationToken);
        if (!auditor.HasRequests(queue))
            return Pace.Idle.NotBefore(MinDelay);
        var pause = hasWaited ? TimeSpan.Zero : timeProvider.GetElapsedTime(started) * DelayFactor;
        if (queue != SizeQueue.Fetching)
            return Pace.IdleFor(_backoff).NotBefore(MinDelay).NotBefore(Min(pause, TimeSpan.FromHours(1)));
        _lastPass = (timeProvider.GetTimestamp(), Min(pause, MaxFetchDelay));
        return Pace.After(MinDelay);
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _changed.WaitAsync(cancellationToken);

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
