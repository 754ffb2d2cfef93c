using Cluster.Hosting.Workers;
using Grpc.Core;

namespace Cluster.Hosting.Clients;

/// <summary>
/// Limits the time between two messages of a stream, in place of its total time. The limit also runs while the caller reads nothing, so a
/// client that has stopped cannot keep a snapshot of the pinset open for good.
/// </summary>
public static class StandstillLimit
{
    /// <summary>
    /// The limit for lists. It is long because a filter can leave them without an item for a while, and a person may read them in a pager.
    /// </summary>
    public static readonly TimeSpan OfLists = TimeSpan.FromHours(6);

    /// <summary>Opens a stream that fails with DEADLINE_EXCEEDED when no message has been read for <see cref="OfLists"/>.</summary>
    public static AsyncServerStreamingCall<T> Open<T>(
        string name, Func<CallOptions, AsyncServerStreamingCall<T>> open, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        var limit = new Deadline(OfLists, timeProvider, cancellationToken);
        var call = open(new(cancellationToken: limit.Token));
        return new(new Reader<T>(name, call.ResponseStream, limit), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, End);

        void End()
        {
            call.Dispose();
            limit.Dispose();
        }
    }

    private sealed class Reader<T>(string name, IAsyncStreamReader<T> messages, Deadline limit) : IAsyncStreamReader<T>
    {
        public T Current => messages.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            try
            {
                var hasMessage = await messages.MoveNext(cancellationToken);
                limit.Restart(OfLists);
                return hasMessage;
            }
            catch (Exception error) when (error is RpcException or OperationCanceledException && limit.HasExpired)
            {
                throw ServiceErrors.DeadlineExceeded(name, OfLists);
            }
        }
    }
}
