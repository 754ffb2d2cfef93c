using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Http;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Backup;

/// <summary>One call in the binary form that <see cref="ApiFrames"/> describes. Only its writes are thread-safe.</summary>
internal sealed class FrameCall(RequestContext context, ApiMethod method)
    : IAsyncStreamReader<IMessage>, IServerStreamWriter<IMessage>, IDisposable
{
    // Proxies close a connection that is silent for a minute.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    private readonly SemaphoreSlim _lock = new(1);

    public IMessage Current { get; private set; } = null!;

    public WriteOptions? WriteOptions { get; set; }

    public static bool Applies(RequestContext context, ApiMethod method) =>
        method.Descriptor.Service == BackupService.Descriptor && context.RequestHeaders.ContentType == ApiFrames.ContentType;

    /// <summary>Calls a method, and sends its responses and its end.</summary>
    public static async ValueTask InvokeAsync(RequestContext context, ApiMethod method, TimeProvider timeProvider)
    {
        using var frames = new FrameCall(context, method);
        var call = new ApiCallContext(context, method, DateTime.MaxValue, _ => Task.CompletedTask) { Cancellation = context.Aborted };
        try
        {
            await frames.KeepOpenAsync(method.Invoke(frames, frames, call), timeProvider);
            await frames.SendAsync(ApiFrames.End, static _ => { }, context.Aborted);
        }
        catch (RpcException error) when (!context.Aborted.IsCancellationRequested)
        {
            using var json = new JsonResponseWriter(context, method.Descriptor, bytesField: "");
            await (context.HasStarted
                ? frames.SendAsync(ApiFrames.End, frame => PublicApiErrors.Write(frame, ApiStatus.ToHttp(error), error), context.Aborted)
                : json.FailAsync(error));
        }
    }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        using var frame = new PooledBufferWriter();
        if (!await TryFillAsync(frame, ApiFrames.HeaderSize, cancellationToken))
            return frame.Length == 0 ? false : throw new IOException("it ends within a frame");
        if (!ApiFrames.TryReadHeader(frame.Written, out var flag, out var size) || flag != ApiFrames.Message)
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
        ApiFrames.Message,
        frame =>
        {
            var size = message.CalculateSize();
            message.WriteTo(frame.GetSpan(size)[..size]);
            frame.Advance(size);
        },
        cancellationToken);

    public void Dispose() => _lock.Dispose();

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
                    await SendAsync(ApiFrames.KeepAlive, static _ => { }, context.Aborted);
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
        frame.Advance(ApiFrames.HeaderSize);
        writePayload(frame);
        ApiFrames.WriteHeader(frame.GetWritten(), flag, frame.Length - ApiFrames.HeaderSize);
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
        headers.ContentType = ApiFrames.ContentType;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers["X-Accel-Buffering"] = "no";
    }
}
