using System.Runtime.ExceptionServices;
using Cluster.Contracts;
using Grpc.Core;

namespace Cluster.Gateway.Adder;

/// <summary>
/// The bytes that one request of a resumable upload turns into leaves: the stored ones that are cut again, and then its body. A body that
/// breaks off only ends the stream, so that the bytes which have arrived can be stored before the error is reported. Not thread-safe.
/// </summary>
/// <param name="body">The body. A segment is valid until the next one is read.</param>
/// <param name="maxBytes">The bytes that the file lacks.</param>
internal sealed class ResumedContent(IAsyncEnumerator<ReadOnlyMemory<byte>> body, long maxBytes) : Stream
{
    private ReadOnlyMemory<byte> _stored;
    private ReadOnlyMemory<byte> _received;
    private bool _hasEnded;

    /// <summary>The bytes that come before the body.</summary>
    public IAsyncEnumerator<ReadOnlyMemory<byte>>? Prefix { get; set; }

    public long ReceivedBytes { get; private set; }

    /// <summary>The error with which the body has ended; null if there is none.</summary>
    public ExceptionDispatchInfo? Break { get; private set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public static RpcException CreateTooLongError() =>
        new Status(StatusCode.OutOfRange, "the request goes beyond the length with which the upload was created")
            .ToException(ErrorCause.RequestTooLarge);

    /// <summary>Waits for the next byte of the body, and returns false at its end.</summary>
    /// <exception cref="RpcException">The body goes beyond the end of the file.</exception>
    public async ValueTask<bool> HasBodyAsync()
    {
        while (_received.IsEmpty && !_hasEnded)
        {
            _received = default;
            try
            {
                _hasEnded = !await body.MoveNextAsync();
            }
            catch (Exception error)
            {
                (_hasEnded, Break) = (true, ExceptionDispatchInfo.Capture(error));
            }

            _received = _hasEnded ? default : body.Current;
            if ((ReceivedBytes += _received.Length) > maxBytes)
                throw CreateTooLongError();
        }

        return !_received.IsEmpty;
    }

    /// <summary>Reads the body to its end without using it.</summary>
    public async Task SkipBodyAsync()
    {
        while (await HasBodyAsync())
            _received = default;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_stored.IsEmpty && Prefix is { } prefix)
            (_stored, Prefix) = await prefix.MoveNextAsync() ? (prefix.Current, prefix) : (default, null);
        if (!_stored.IsEmpty)
            return Take(ref _stored, buffer);
        return await HasBodyAsync() ? Take(ref _received, buffer) : 0;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush() => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private static int Take(ref ReadOnlyMemory<byte> source, Memory<byte> buffer)
    {
        var length = Math.Min(buffer.Length, source.Length);
        source[..length].CopyTo(buffer);
        source = source[length..];
        return length;
    }
}
