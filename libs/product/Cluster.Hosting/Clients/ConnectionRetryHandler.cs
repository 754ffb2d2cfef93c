using System.Net.Http;
using System.Net.Sockets;

namespace Cluster.Hosting.Clients;

/// <summary>
/// Repeats unary calls whose connection is lost because the other service restarts: broken, or closed gracefully (GOAWAY with NO_ERROR, which gRPC would report
/// as an internal error). Other calls fail with UNAVAILABLE, as callers expect for a restart. A call that may have arrived is repeated only if it is one of the
/// <see cref="IdempotentMethods"/>.
/// </summary>
/// <param name="inner">Sends the requests.</param>
/// <param name="socketPath">The Unix socket of the service; null if it is reached by TCP.</param>
internal sealed class ConnectionRetryHandler(HttpMessageHandler inner, string? socketPath = null) : DelegatingHandler(inner)
{
    private const long NoError = 0;

    /// <summary>A process that ends may still take a connection or two that it then breaks.</summary>
    private const int Attempts = 4;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await base.SendAsync(request, cancellationToken);
            }
            catch (HttpRequestException e) when (attempt < Attempts && (IsGracefulClose(e) || IsBroken(e)) && IsRetryable(request) && IsIdempotent(request))
            {
                // Over another connection: the next attempt waits until the service listens again.
            }
            catch (SocketException) when (attempt < Attempts && IsRetryable(request))
            {
                // The connection was closed before the pool had registered it: in this case the pool does not wrap the exception.
            }
            catch (HttpRequestException e) when (IsGracefulClose(e))
            {
                // An inner exception that gRPC maps to UNAVAILABLE.
                throw new HttpRequestException(e.Message, new SocketException((int)SocketError.ConnectionReset));
            }
            catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConnectionError && socketPath is not null)
            {
                // The runtime's message names localhost:80, which is only a placeholder in the URLs of such a channel.
                throw new HttpRequestException(e.HttpRequestError, $"cannot connect to the socket {socketPath}.", e.InnerException);
            }
        }
    }

    private static bool IsGracefulClose(HttpRequestException e) => e.InnerException is HttpProtocolException { ErrorCode: NoError };

    /// <summary>Whether an existing connection was lost. Failed connects have been retried already.</summary>
    private static bool IsBroken(HttpRequestException e) =>
        e.HttpRequestError != HttpRequestError.ConnectionError && e.InnerException is IOException and not HttpProtocolException;

    private static bool IsIdempotent(HttpRequestMessage request) => IdempotentMethods.Contains(request.RequestUri!.AbsolutePath);

    /// <summary>Whether the request can be sent again: only the single message of a unary call can.</summary>
    internal static bool IsRetryable(HttpRequestMessage request) =>
        request.Content?.GetType().Name.StartsWith("PushUnaryContent", StringComparison.Ordinal) == true;
}
