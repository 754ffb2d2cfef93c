using Cluster.Hosting.Clocks;
using Cluster.Hosting.Workers;
using Cluster.Pinset;

namespace Cluster.Consensus.Undo;

/// <summary>Frees the space of removed pins and requests that are no longer listed.</summary>
internal sealed class HistoryTrimWorker(PinStore state, ClockGuard clock) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    public string Name => "removed-pins-trimming";

    public Pace FirstStep => Pace.After(Interval);

    public TimeSpan RetryDelay => Interval;

    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!clock.MayBeAhead)
            state.History.Trim(cancellationToken);
        return Task.FromResult(Pace.After(Interval));
    }
}
