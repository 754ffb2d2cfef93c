using System.Buffers.Binary;
using Cluster.Hosting.Clients;
using Grpc.Core;

namespace Cluster.Hosting.Reflection;

/// <summary>The body of a gRPC request or response, with each message rewritten. It is either read or written. Not thread-safe.</summary>
internal sealed class MessageRewritingStream(Stream inner, Func<ReadOnlySpan<byte>, byte[]> rewrite) : Stream
{
    private const int HeaderBytes = 5;

    private byte[] _frame = new byte[HeaderBytes];
    private int _filled;
    private ReadOnlyMemory<byte> _unread;

    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_unread.IsEmpty)
        {
            var read = await inner.ReadAsync(_frame.AsMemory(_filled), cancellationToken);
            if (read == 0)
                return _filled == 0 ? 0 : throw new RpcException(new(StatusCode.InvalidArgument, "the request ends inside a message"));
            _unread = Advance(read, StatusCode.InvalidArgument);
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var count = Math.Min(buffer.Length, _frame.Length - _filled);
            buffer[..count].CopyTo(_frame.AsMemory(_filled));
            buffer = buffer[count..];
            if (Advance(count, StatusCode.Internal) is { } frame)
                await inner.WriteAsync(frame, cancellationToken);
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override void Flush() => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Counts new bytes of the frame. Returns it rewritten if it is complete.</summary>
    private byte[]? Advance(int count, StatusCode errorCode)
    {
        _filled += count;
        if (_filled == HeaderBytes)
        {
            var length = BinaryPrimitives.ReadUInt32BigEndian(_frame.AsSpan(1));
            if (_frame[0] != 0)
                throw new RpcException(new(StatusCode.Unimplemented, "messages with identifiers as text cannot be compressed"));
            if (length > ServiceChannels.MaxMessageSize)
                throw new RpcException(new(StatusCode.ResourceExhausted, $"a message exceeds {ServiceChannels.MaxMessageSize} bytes"));
            Array.Resize(ref _frame, HeaderBytes + (int)length);
        }

        if (_filled < _frame.Length)
            return null;
        try
        {
            byte[] frame = [.. new byte[HeaderBytes], .. rewrite(_frame.AsSpan(HeaderBytes))];
            BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - HeaderBytes);
            (_frame, _filled) = (new byte[HeaderBytes], 0);
            return frame;
        }
        catch (FormatException error)
        {
            throw new RpcException(new(errorCode, error.Message));
        }
    }
}
