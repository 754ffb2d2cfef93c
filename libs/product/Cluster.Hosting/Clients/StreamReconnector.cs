using Grpc.Core;
using Retries;

namespace Cluster.Hosting.Clients;

/// <summary>Keeps a stream to another service open: opens it again when it ends, with increasing delays while the service is unavailable.</summary>
public static class StreamReconnector
{
    private static readonly Backoff Delays = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    /// <summary>A service that restarts is back earlier, and not worth a log line.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(3);

    /// <summary>Runs until canceled, then returns. Throws what is not an error of the connection, so that this service restarts.</summary>
    /// <param name="stream">Runs one stream to its end. Calls its argument with each message, which resets the delays.</param>
    /// <param name="reportUnavailable">Receives the error when the service has been unavailable for three seconds.</param>
    public static async Task RunAsync(
        Func<Action, CancellationToken, Task> stream, Action<string> reportUnavailable, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(stream);
        ArgumentNullException.ThrowIfNull(reportUnavailable);
        ArgumentNullException.ThrowIfNull(timeProvider);
        var delay = Delays.First;
        long? lost = null;
        var isReported = false;
        while (!cancellationToken.IsCancellationRequested)
        {
            string error;
            try
            {
                await stream(
                    () =>
                    {
                        delay = Delays.First;
                        lost = null;
                        isReported = false;
                    },
                    cancellationToken);
                error = "the stream ended";
            }
            catch (Exception exception) when (exception is RpcException or OperationCanceledException or InvalidOperationException or IOException)
            {
                error = exception is RpcException { Status.Detail: { Length: > 0 } detail } ? detail : exception.Message;
            }

            if (cancellationToken.IsCancellationRequested)
                return;
            lost ??= timeProvider.GetTimestamp();
            if (!isReported && timeProvider.GetElapsedTime(lost.Value) >= GracePeriod)
            {
                isReported = true;
                reportUnavailable(error);
            }

            await Task.Delay(delay, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            delay = Delays.Next(delay);
        }
    }
}
