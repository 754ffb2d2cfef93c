using System.Buffers;
using System.Runtime.InteropServices;
using Cluster.Contracts.Api.V1;
using Google.Protobuf;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>The data of a message of an add, in a rented array. Protobuf's parser would turn the whole upload into garbage.</summary>
internal sealed class PooledAddData(int length) : MemoryManager<byte>
{
    private const byte DataTag = (AddRequest.DataFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    private byte[]? _array = ArrayPool<byte>.Shared.Rent(length);

    /// <summary>Returns a message that consists of data with a length of three bytes, 16 KiB to 2 MiB; null for any other.</summary>
    public static AddRequest? Parse(ReadOnlySequence<byte> message)
    {
        Span<byte> prefix = stackalloc byte[4];
        if (!new SequenceReader<byte>(message).TryCopyTo(prefix) || prefix is not [DataTag, >= 0x80, >= 0x80, > 0 and < 0x80]
            || ((prefix[1] & 0x7F) | ((prefix[2] & 0x7F) << 7) | (prefix[3] << 14)) != message.Length - prefix.Length)
        {
            return null;
        }

        var data = new PooledAddData((int)message.Length - prefix.Length).Memory;
        message.Slice(prefix.Length).CopyTo(data.Span);
        return new() { Data = UnsafeByteOperations.UnsafeWrap(data) };
    }

    /// <summary>Returns the array of a message that is no longer used, if it has a rented one.</summary>
    public static void Release(AddRequest request)
    {
        if (MemoryMarshal.TryGetMemoryManager<byte, PooledAddData>(request.Data.Memory, out var data))
            data.Dispose(disposing: true);
    }

    public override Span<byte> GetSpan() => (_array ?? throw new ObjectDisposedException(nameof(PooledAddData))).AsSpan(0, length);

    public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

    public override void Unpin() => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (Interlocked.Exchange(ref _array, null) is { } array)
            ArrayPool<byte>.Shared.Return(array);
    }
}
