using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Gives changes that are on their way the time to arrive, so that a busy peer is not taken for a lagging one.</summary>
internal static class PositionWaiter
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan QuestionInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns whether the local pinset includes the position of another peer in time.</summary>
    public static Task<bool> TryReachAsync(
        this IConsensus consensus, PeerId owner, ReadOnlyMemory<byte> position, TimeProvider timeProvider,
        CancellationToken cancellationToken) =>
        consensus.TryReachAsync(owner, position, Timeout, timeProvider, cancellationToken);

    public static async Task<bool> TryReachAsync(
        this IConsensus consensus, PeerId owner, ReadOnlyMemory<byte> position, TimeSpan timeout, TimeProvider timeProvider,
        CancellationToken cancellationToken)
    {
        // Polled: a merge that changes no pin gives no signal.
        var start = timeProvider.GetTimestamp();
        var nextQuestion = TimeSpan.Zero;
        while (!consensus.Includes(position.Span))
        {
            var elapsed = timeProvider.GetElapsedTime(start);
            if (elapsed >= timeout)
                return false;
            if (elapsed >= nextQuestion)
            {
                if (await consensus.IncludesAsync(owner, position, timeout - elapsed, cancellationToken))
                    return true;
                nextQuestion = elapsed + QuestionInterval;
            }

            await Task.Delay(Interval, timeProvider, cancellationToken);
        }

        return true;
    }
}
