using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Serving;

/// <summary>
/// Fetches the latest changes of the other peers for readers of an unknown CID, so that a link works on every peer as soon as its add has
/// returned. Any reader can ask for unknown CIDs, so all waiting readers share one round, and rounds are spaced. Thread-safe.
/// </summary>
internal sealed class SharedCatchUp(IConsensus consensus, TimeProvider timeProvider, ILogger logger)
{
    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Task? _next;
    private long _lastStart;

    /// <summary>Waits for a round that begins after this call, or for two seconds at most.</summary>
    public Task WaitAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return (_next ??= Task.Run(RunAsync, CancellationToken.None)).WaitAsync(cancellationToken);
    }

    private async Task RunAsync()
    {
        using var deadline = new Deadline(MaxWait, timeProvider, CancellationToken.None);
        if (RoundInterval - timeProvider.GetElapsedTime(Volatile.Read(ref _lastStart)) is { Ticks: > 0 } rest)
            await Task.Delay(rest < RoundInterval ? rest : RoundInterval, timeProvider, CancellationToken.None);
        lock (_lock)
            (_next, _lastStart) = (null, timeProvider.GetTimestamp());
        try
        {
            await consensus.CatchUpWithPeersAsync(deadline.Token);
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            // A peer that is cut off still answers from the pinset that it has.
            ServingLog.NotCaughtUp(logger, error.Message);
        }
    }
}
