using System.Buffers;
using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Cluster.Contracts;

/// <summary>
/// The bytes of a large field in a rented array. Protobuf's parser would turn a whole upload or backup into garbage on the heap of large
/// objects. Using them after their release throws.
/// </summary>
public sealed class PooledBytes : MemoryManager<byte>
{
    private readonly int _length;
    private byte[]? _array;

    private PooledBytes(int length)
    {
        _length = length;
        _array = ArrayPool<byte>.Shared.Rent(length);
    }

    /// <summary>Copies some bytes into a rented array.</summary>
    public static ByteString Copy(ReadOnlySequence<byte> bytes)
    {
        var memory = new PooledBytes((int)bytes.Length).Memory;
        bytes.CopyTo(memory.Span);
        return UnsafeByteOperations.UnsafeWrap(memory);
    }

    /// <summary>Returns the array of some bytes that are no longer used, if they have a rented one. This need not be called.</summary>
    public static void Release(ByteString bytes)
    {
        if (MemoryMarshal.TryGetMemoryManager<byte, PooledBytes>(bytes.Memory, out var pooled))
            pooled.Dispose(disposing: true);
    }

    /// <inheritdoc/>
    public override Span<byte> GetSpan() => (_array ?? throw new ObjectDisposedException(nameof(PooledBytes))).AsSpan(0, _length);

    /// <inheritdoc/>
    public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Unpin() => throw new NotSupportedException();

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (Interlocked.Exchange(ref _array, null) is { } array)
            ArrayPool<byte>.Shared.Return(array);
    }
}
