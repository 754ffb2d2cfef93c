using Libp2p.Transfers;

namespace Cluster.Consensus.Serving;

/// <summary>Tells a link on which answers wait behind other bytes from one that is fast or dead.</summary>
internal static class LinkProbe
{
    private static readonly TimeSpan MaxRoundTrip = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns whether the peer has sent something while a ping was overdue. It waits for as long as the peer is silent.</summary>
    public static async Task<bool> IsSlowAsync(
        Func<CancellationToken, Task> pingAsync, ILiveness peer, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var (started, isOverdue) = (timeProvider.GetTimestamp(), false);
        var ping = pingAsync(ended.Token);
        try
        {
            while (true)
            {
                await ping.WaitAsync(CheckInterval, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();

                // A ping fails when its connection ends, which the tunnels notice by themselves.
                if (ping.IsCompleted)
                    return isOverdue && ping.IsCompletedSuccessfully;
                var waited = timeProvider.GetElapsedTime(started);
                isOverdue = waited >= MaxRoundTrip;
                if (isOverdue && peer.Silence < waited)
                    return true;
            }
        }
        finally
        {
            await ended.CancelAsync();
            await ping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
