using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Telemetry;

/// <summary>
/// Logs when the receiver of spans begins and ceases to fail. OpenTelemetry reports that to an event source only, and the programs are
/// compiled without those. Not thread-safe: the exporter sends one request at a time.
/// </summary>
internal sealed class TraceReceiverWatcher(HttpMessageHandler inner, Uri endpoint, ILogger logger, LogLevel failureLevel)
    : DelegatingHandler(inner)
{
    private const int MaxResponseSize = 1 << 20;

    private bool _failing;

    /// <summary>
    /// Sends a request of the protocol <c>http/protobuf</c>, on the exporter's own thread. The synchronous way of the inner handler
    /// has no cancellable read: its timeout depends on closing the socket under a blocked thread.
    /// </summary>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendAsync(request, cancellationToken).GetAwaiter().GetResult();

    /// <summary>Sends a request and reads its whole response, because the status of gRPC follows the body.</summary>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage? response = null;
        try
        {
            response = await base.SendAsync(request, cancellationToken);
            await response.Content.LoadIntoBufferAsync(MaxResponseSize, cancellationToken);
            Report(GetReason(response));
            return response;
        }
        catch (Exception error)
        {
            response?.Dispose();
            Report(GetReason(error));
            throw;
        }
    }

    private static string GetReason(Exception error) => error is OperationCanceledException ? "no response in time" : error.Message;

    private static string? GetReason(HttpResponseMessage response)
    {
        if (!response.IsSuccessStatusCode)
            return $"status {(int)response.StatusCode}";
        return GetField(response, "grpc-status") is { } status and not "0"
            ? $"gRPC status {status} {Uri.UnescapeDataString(GetField(response, "grpc-message") ?? "")}".TrimEnd()
            : null;
    }

    private static string? GetField(HttpResponseMessage response, string name) =>
        response.TrailingHeaders.TryGetValues(name, out var values) || response.Headers.TryGetValues(name, out values)
            ? values.First()
            : null;

    private void Report(string? reason)
    {
        if (reason is not null && !_failing)
            TracingLog.Failed(logger, failureLevel, endpoint, reason);
        else if (reason is null && _failing)
            TracingLog.Recovered(logger, failureLevel == LogLevel.Debug ? LogLevel.Debug : LogLevel.Information, endpoint);
        _failing = reason is not null;
    }
}
