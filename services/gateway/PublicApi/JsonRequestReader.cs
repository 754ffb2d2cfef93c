using System.Buffers;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>Reads the request of a JSON route from body, query and path. A stream of requests has one on each line of the body.</summary>
internal sealed class JsonRequestReader(RequestContext context, MethodDescriptor method, string bodyField, string[] pathFields)
    : IAsyncStreamReader<IMessage>
{
    private bool _isCompleted;

    public IMessage Current { get; private set; } = null!;

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        if (!method.IsClientStreaming)
            context.ReserveBody(ApiMethod.MaxMessageSize);
        using var body = new PooledBufferWriter();
        do
        {
            if (_isCompleted)
                return false;
            body.Truncate();
            await ReadAsync(body, cancellationToken);
        }
        while (method.IsClientStreaming && body.Written.Trim(" \t\r\n"u8).IsEmpty);

        HashSet<string>? bodyFields = context.Target.Query.Length > 0 ? [] : null;
        Current = JsonRequestParser.ParseBody(method.InputType, bodyField, body.Written, bodyFields);
        JsonRequestParser.MergeQuery(Current, context.Target.Query, bodyFields);
        foreach (var field in pathFields)
            JsonRequestParser.SetField(Current, field, context.Parameters[field]);
        if (context.RequestHeaders["Last-Event-ID"] is [{ Length: > 0 } cursor])
            method.InputType.FindFieldByName(JsonResponseWriter.CursorField)?.Accessor.SetValue(Current, cursor);
        return true;
    }

    private async Task ReadAsync(PooledBufferWriter body, CancellationToken cancellationToken)
    {
        SequencePosition? lineEnd = null;
        while (lineEnd is null && !_isCompleted)
        {
            var read = await context.Body.ReadAsync(cancellationToken);
            lineEnd = method.IsClientStreaming ? read.Buffer.PositionOf((byte)'\n') : null;
            var part = lineEnd is { } end ? read.Buffer.Slice(0, read.Buffer.GetPosition(1, end)) : read.Buffer;
            foreach (var segment in part)
                body.Append(segment.Span);
            context.Body.AdvanceTo(part.End);
            _isCompleted = lineEnd is null && read.IsCompleted;
            if (body.Length > ApiMethod.MaxMessageSize)
                throw ApiStatus.InvalidArgument("body", "a request has at most 4 MiB; send it in parts");
            context.ReserveMessage(body.Length);
        }
    }
}
