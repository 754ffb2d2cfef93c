using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Cluster.Hosting.Clients;

/// <summary>
/// Cancels an active write when the server completes the stream. <c>HttpClient</c> can otherwise wait indefinitely for flow control, and the call's cancellation token
/// has no effect on a completed call.
/// </summary>
internal sealed class EndedStreamInterceptor : Interceptor
{
    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context, AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        var call = continuation(context);
        // Has no timer and no link to another token, so it needs no disposal.
        var ended = new CancellationTokenSource();
        return new(
            new Writer<TRequest>(call.RequestStream, ended, context.Options.CancellationToken),
            new Reader<TResponse>(call.ResponseStream, ended),
            _ => call.ResponseHeadersAsync,
            _ => call.GetStatus(),
            _ => call.GetTrailers(),
            _ =>
            {
                call.Dispose();
                ended.Cancel();
            },
            call);
    }

    private sealed class Writer<T>(IClientStreamWriter<T> inner, CancellationTokenSource ended, CancellationToken ofCall) : IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions
        {
            get => inner.WriteOptions;
            set => inner.WriteOptions = value;
        }

        public Task CompleteAsync() => inner.CompleteAsync();

        public Task WriteAsync(T message) => inner.WriteAsync(message, ended.Token);

        public Task WriteAsync(T message, CancellationToken cancellationToken) =>
            cancellationToken == ofCall || !cancellationToken.CanBeCanceled ? WriteAsync(message) : WriteWithTokenAsync(message, cancellationToken);

        // A cancelled write ends the stream.
        private async Task WriteWithTokenAsync(T message, CancellationToken cancellationToken)
        {
            using var registration = cancellationToken.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), ended);
            await inner.WriteAsync(message, ended.Token);
        }
    }

    private sealed class Reader<T>(IAsyncStreamReader<T> inner, CancellationTokenSource ended) : IAsyncStreamReader<T>
    {
        public T Current => inner.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            var more = false;
            try
            {
                return more = await inner.MoveNext(cancellationToken);
            }
            finally
            {
                if (!more)
                    await ended.CancelAsync();
            }
        }
    }
}
