using System.Buffers;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Http;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Writes the body of a response in bounded pieces, and counts them. The last one needs a flush. Not thread-safe.</summary>
internal sealed class ResponseBody(RequestContext context) : Stream
{
    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Sends bytes in memory as the body, unless the request is a HEAD.</summary>
    public static async ValueTask SendAsync(RequestContext context, ReadOnlyMemory<byte> bytes)
    {
        if (context.Method == "HEAD" || bytes.IsEmpty)
            return;
        await AppendAsync(context, bytes);
        await context.Output.FlushAsync(context.Aborted);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        AppendAsync(context, buffer);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        AppendAsync(context, buffer.AsMemory(offset, count)).AsTask();

    public override async Task FlushAsync(CancellationToken cancellationToken) => await context.Output.FlushAsync(cancellationToken);

    /// <summary>Appends without waiting for the reader. <c>TarWriter</c> does this with a few bytes of padding.</summary>
    public override void Write(byte[] buffer, int offset, int count) => Append(context, buffer.AsSpan(offset, count));

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private static async ValueTask AppendAsync(RequestContext context, ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (context.Output.UnflushedBytes >= BudgetLease.FreeBytes)
                await context.Output.FlushAsync(context.Aborted);
            var length = (int)Math.Min(bytes.Length, BudgetLease.FreeBytes - context.Output.UnflushedBytes);
            Append(context, bytes.Span[..length]);
            bytes = bytes[length..];
        }
    }

    private static void Append(RequestContext context, ReadOnlySpan<byte> bytes)
    {
        context.Count(bytes.Length);
        context.Output.Write(bytes);
    }
}
