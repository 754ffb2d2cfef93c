using Libp2p.Transfers;

namespace Cluster.Hosting.Clients;

/// <summary>Runs calls that may take any time, because the called service or IPFS daemon judges their progress itself.</summary>
public static class WatchedCalls
{
    /// <summary>Runs a call for as long as a neighbour shows signs of life.</summary>
    /// <param name="neighbour">The neighbour that does the work.</param>
    /// <param name="call">The call, which must end when its token is cancelled.</param>
    /// <param name="createError">Creates the exception for a silent neighbour, from a clause such as "no answer for 10 s".</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public static async Task<T> WhileAliveAsync<T>(
        this ILiveness neighbour, Func<CancellationToken, Task<T>> call, Func<string, Exception> createError, TimeProvider timeProvider,
        CancellationToken cancellationToken)
    {
        using var watch = new TransferWatch(neighbour, timeProvider, cancellationToken) { StuckTimeout = TimeSpan.MaxValue };
        try
        {
            return await call(watch.Token);
        }
        catch (Exception) when (watch.HasFailed)
        {
            // Each kind of call reports its cancellation in its own way.
            throw createError(watch.Reason);
        }
    }
}
