using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Grpc.Core;

namespace Cluster.Gateway.Rest;

/// <summary>
/// Streams JSON objects, one per line. The headers are sent with the first item: a response without items has the status 204, or 500 if
/// there is an error. Later errors are sent in the trailer.
/// </summary>
internal static class NdjsonResponse
{
    private const string StreamError = "X-Stream-Error";
    private const int MaxTrailerErrors = 8;

    /// <summary>Writes the items of a message and returns their number. Errors of single items are added to the list.</summary>
    public delegate int ItemWriter<in T>(PooledBufferWriter to, T message, List<string> failures);

    public static async ValueTask WriteAsync<T>(
        RequestContext exchange, ServiceClients peer, string name, Func<CallOptions, AsyncServerStreamingCall<T>> open, ItemWriter<T> write, bool isShort = false)
    {
        // A short list holds little memory, but may wait long for a peer.
        if (!isShort) await exchange.BeginListAsync();
        exchange.ResponseHeaders["Trailer"] = StreamError;
        AsyncServerStreamingCall<T>? call = null;
        ChunkedResponseBody? body = null;
        var failures = new List<string>();
        try
        {
            bool more;
            try
            {
                (call, more) = await peer.OpenListAsync(name, open, exchange.Aborted);
                while (more)
                {
                    body ??= exchange.PrepareStream();
                    write(body.Buffer, call.ResponseStream.Current, failures);
                    Task<bool> next = call.ResponseStream.MoveNext(exchange.Aborted);
                    if (body.HasPending)
                    {
                        // Send the first items immediately. Send the others when there are enough, or when the next message has not arrived
                        // yet.
                        if (body.Sent == 0) exchange.StartStream();
                        if (body.Sent == 0 || body.ShouldFlush || !next.IsCompleted) await FlushAsync(body, next, exchange.Aborted);
                    }

                    more = await next;
                }
            }
            catch (RpcException error) when (!exchange.Aborted.IsCancellationRequested && body is { Sent: > 0 } or { HasPending: true })
            {
                exchange.SetCause(error.GetCause());
                failures.Add(RestErrors.MessageFor(error));
            }

            if (body is null or { Sent: 0, HasPending: false })
            {
                if (failures.Count > 0) await exchange.SendErrorAsync(500, FormatErrors(failures));
                else exchange.SendEmpty(204, json: true);
                return;
            }

            await body.EndAsync(Trailers(failures), exchange.Aborted);
            exchange.Count(body.Sent);
        }
        finally
        {
            body?.Dispose();
            call?.Dispose();
        }
    }

    private static KeyValuePair<string, string>[] Trailers(List<string> failures) => failures.Count == 0
        ? [new(StreamError, "")]
        : [new(StreamError, ""), new(StreamError, FormatErrors(failures))];

    /// <summary>Joins the error texts. Clients limit the length of headers, so further errors are only counted.</summary>
    private static string FormatErrors(List<string> failures) => failures.Count <= MaxTrailerErrors
        ? string.Join("; ", failures)
        : $"{string.Join("; ", failures.Take(MaxTrailerErrors))}; and {failures.Count - MaxTrailerErrors} more";

    /// <summary>If the client disconnects, nothing awaits the next message any more. Its exception must still be observed.</summary>
    private static async ValueTask FlushAsync(ChunkedResponseBody body, Task<bool> next, CancellationToken cancellationToken)
    {
        try
        {
            await body.FlushAsync(cancellationToken);
        }
        catch
        {
            _ = next.ContinueWith(static task => _ = task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            throw;
        }
    }
}
