using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Backup;

/// <summary>One call in the Connect protocol. Only its writes are thread-safe.</summary>
internal sealed class ConnectCall(RequestContext context, ApiMethod method)
    : IAsyncStreamReader<IMessage>, IServerStreamWriter<IMessage>, IDisposable
{
    // Proxies close a connection that is silent for a minute.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    private readonly SemaphoreSlim _lock = new(1);

    public IMessage Current { get; private set; } = null!;

    public WriteOptions? WriteOptions { get; set; }

    /// <summary>Returns the routes of the streaming methods of <c>BackupService</c>, and that of <c>ReadNodes</c>.</summary>
    public static IEnumerable<Route> CreateRoutes(IEnumerable<ApiMethod> methods, TimeProvider timeProvider) => methods
        .Where(method => method.Descriptor.Service == Contracts.Api.V1.BackupService.Descriptor
            || method.Descriptor.InputType == Contracts.Api.V1.ReadNodesRequest.Descriptor)
        .Where(method => method.Descriptor.IsClientStreaming || method.Descriptor.IsServerStreaming)
        .Select(method => new Route("POST", ConnectEnvelope.GetPath(method.Descriptor), method.Permission, async context =>
        {
            using var call = new ConnectCall(context, method);
            await call.RunAsync(timeProvider);
        }));

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        using var frame = new PooledBufferWriter();
        if (!await TryFillAsync(frame, ConnectEnvelope.HeaderSize, cancellationToken))
            return frame.Length == 0 ? false : throw new IOException("it ends within a frame");
        if (!ConnectEnvelope.TryReadHeader(frame.Written, out var flag, out var size) || flag != ConnectEnvelope.Message)
            throw ApiStatus.InvalidArgument("body", "a frame of a request has the flag 0 and at most 4 MiB");
        context.ReserveMessage(size);
        frame.Truncate();
        _ = frame.GetMemory(size);
        if (!await TryFillAsync(frame, size, cancellationToken))
            throw new IOException("it ends within a frame");
        try
        {
            Current = method.Descriptor.InputType.Parser.ParseFrom(frame.Written);
            return true;
        }
        catch (InvalidProtocolBufferException error)
        {
            throw ApiStatus.InvalidArgument("request", error.Message);
        }
    }

    public Task WriteAsync(IMessage message) => WriteAsync(message, context.Aborted);

    public Task WriteAsync(IMessage message, CancellationToken cancellationToken) => SendAsync(
        ConnectEnvelope.Message,
        frame =>
        {
            var size = message.CalculateSize();
            message.WriteTo(frame.GetSpan(size)[..size]);
            frame.Advance(size);
        },
        cancellationToken);

    public void Dispose() => _lock.Dispose();

    /// <summary>Calls the method, and sends its responses and its end.</summary>
    private async Task RunAsync(TimeProvider timeProvider)
    {
        var call = new ApiCallContext(context, method, DateTime.MaxValue, _ => Task.CompletedTask) { Cancellation = context.Aborted };
        try
        {
            await KeepOpenAsync(method.Invoke(this, this, call), timeProvider);
            await EndAsync(null);
        }
        catch (RpcException error) when (!context.Aborted.IsCancellationRequested)
        {
            await EndAsync(error);
        }
    }

    private Task EndAsync(RpcException? error) => SendAsync(ConnectEnvelope.End, end => WriteEnd(end, error), context.Aborted);

    private static void WriteEnd(PooledBufferWriter output, RpcException? error)
    {
        var end = error is null ? [] : new JsonObject
        {
            ["error"] = new JsonObject
            {
                ["code"] = error.StatusCode == StatusCode.Cancelled ? "canceled" : ApiStatus.GetName(error.StatusCode).ToLowerInvariant(),
                ["message"] = error.Status.Detail,
            },
            ["metadata"] = new JsonObject
            {
                [ErrorCauses.Header] = new JsonArray(error.GetCause().ToName()),
                [ConnectEnvelope.HttpStatusKey] = new JsonArray(ApiStatus.ToHttp(error).ToString(CultureInfo.InvariantCulture)),
            },
        };
        using var json = new Utf8JsonWriter(output);
        end.WriteTo(json);
    }

    /// <summary>Reads until a buffer has a length. Returns false if the body ends before.</summary>
    private async Task<bool> TryFillAsync(PooledBufferWriter buffer, int length, CancellationToken cancellationToken)
    {
        while (buffer.Length < length)
        {
            var read = await context.Body.ReadAsync(cancellationToken);
            var part = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, length - buffer.Length));
            foreach (var segment in part)
                buffer.Append(segment.Span);
            context.Body.AdvanceTo(part.End);
            if (read.IsCompleted && buffer.Length < length)
                return false;
        }

        return true;
    }

    /// <summary>Waits for the handler, and keeps a silent stream open meanwhile.</summary>
    private async Task KeepOpenAsync(Task handler, TimeProvider timeProvider)
    {
        try
        {
            while (method.Descriptor.IsServerStreaming && !handler.IsCompleted)
            {
                await handler.WaitAsync(KeepAliveInterval, timeProvider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!handler.IsCompleted)
                    await SendAsync(ConnectEnvelope.Message, static _ => { }, context.Aborted);
            }
        }
        finally
        {
            await handler;
        }
    }

    private async Task SendAsync(byte flag, Action<PooledBufferWriter> writePayload, CancellationToken cancellationToken)
    {
        using var frame = new PooledBufferWriter();
        frame.Advance(ConnectEnvelope.HeaderSize);
        writePayload(frame);
        ConnectEnvelope.WriteHeader(frame.GetWritten(), flag, frame.Length - ConnectEnvelope.HeaderSize);
        await _lock.WaitAsync(cancellationToken);
        try
        {
            if (!context.HasStarted)
                SetHeaders();
            context.Count(frame.Length);
            await context.Output.WriteAsync(frame.WrittenMemory, cancellationToken);
        }
        finally
        {
            _lock.Release();
        }
    }

    private void SetHeaders()
    {
        context.SetJsonHeaders();
        var headers = context.ResponseHeaders;
        headers.ContentType = ConnectEnvelope.ContentType;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers["X-Accel-Buffering"] = "no";
    }
}
