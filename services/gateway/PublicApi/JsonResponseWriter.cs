using System.Text;
using Cluster.Contracts;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>
/// Writes the response of a JSON route: a document, lines, server-sent events, or the bytes of one field. Errors are part of the body,
/// because browsers cannot read trailers.
/// </summary>
internal sealed class JsonResponseWriter(RequestContext context, MethodDescriptor method, string bytesField)
    : IServerStreamWriter<IMessage>, IDisposable
{
    /// <summary>The field that is the ID of a server-sent event.</summary>
    public const string CursorField = "cursor";

    private const string EventStream = "text/event-stream";

    // Proxies close a connection that is silent for a minute.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    private readonly SemaphoreSlim _lock = new(1);
    private readonly bool _sendsEvents = context.RequestHeaders.Accept.ToString().Contains(EventStream, StringComparison.OrdinalIgnoreCase);

    public WriteOptions? WriteOptions { get; set; }

    private bool SendsBytes => bytesField.Length > 0;

    public void Dispose() => _lock.Dispose();

    public Task StartAsync() => method.IsServerStreaming ? SendAsync("", context.Aborted) : Task.CompletedTask;

    public Task WriteAsync(IMessage message) => WriteAsync(message, context.Aborted);

    public Task WriteAsync(IMessage message, CancellationToken cancellationToken)
    {
        if (SendsBytes)
            return SendAsync(((ByteString)method.OutputType.Fields[bytesField].Accessor.GetValue(message)).Memory, cancellationToken);
        var json = ApiJson.Formatter.Format(message);
        if (!method.IsServerStreaming)
        {
            var document = context.Scratch;
            Encoding.UTF8.GetBytes(json, document);
            return context.AnswerJsonAsync(200, document).AsTask();
        }

        if (!_sendsEvents)
            return SendAsync($"{{\"result\":{json}}}\n", cancellationToken);
        var cursor = method.OutputType.FindFieldByName(CursorField)?.Accessor.GetValue(message) as string;
        return SendAsync(string.IsNullOrEmpty(cursor) ? $"data: {json}\n\n" : $"id: {cursor}\ndata: {json}\n\n", cancellationToken);
    }

    /// <summary>Waits for the handler, and keeps a silent stream open meanwhile.</summary>
    public async Task CompleteAsync(Task handler, TimeProvider timeProvider)
    {
        try
        {
            while (method.IsServerStreaming && !SendsBytes && !handler.IsCompleted)
            {
                await handler.WaitAsync(KeepAliveInterval, timeProvider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!handler.IsCompleted)
                    await SendAsync(_sendsEvents ? ":\n\n" : " ", context.Aborted);
            }
        }
        finally
        {
            await handler;
        }

        await StartAsync();
    }

    public async Task FailAsync(RpcException error)
    {
        var status = ApiStatus.ToHttp(error);
        context.SetCause(error.GetCause());
        var document = context.Scratch;
        PublicApiErrors.Write(document, status, error);
        var json = Encoding.UTF8.GetString(document.Written);
        if (!context.HasStarted)
            await context.AnswerJsonAsync(status, document);
        else if (SendsBytes)
            context.Abort(); // otherwise a part of the content would look like all of it
        else
            await SendAsync(_sendsEvents ? $"event: error\ndata: {json}\n\n" : $"{{\"error\":{json}}}\n", context.Aborted);
    }

    private Task SendAsync(string text, CancellationToken cancellationToken) => SendAsync(Encoding.UTF8.GetBytes(text), cancellationToken);

    private async Task SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            if (!context.HasStarted)
                SetStreamHeaders();
            context.Count(bytes.Length);
            await context.Output.WriteAsync(bytes, cancellationToken);
        }
        finally
        {
            _lock.Release();
        }
    }

    private void SetStreamHeaders()
    {
        context.SetJsonHeaders();
        var headers = context.ResponseHeaders;
        headers.ContentType = SendsBytes ? "application/octet-stream" : _sendsEvents ? EventStream : "application/x-ndjson";
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        // nginx would hold messages back until its buffer is full.
        headers["X-Accel-Buffering"] = "no";
    }
}
