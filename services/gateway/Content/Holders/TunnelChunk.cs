using System.Buffers;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Libp2p.Wire;

namespace Cluster.Gateway.Content.Holders;

/// <summary>
/// The bytes of one received <see cref="HttpData"/>, in a pooled array. A parsed message would be a new array for every 64 KiB, and one
/// that waits for a slow reader survives into the oldest generation of the heap, which is rarely collected.
/// </summary>
internal sealed class TunnelChunk
{
    private byte[]? _array;
    private ReadOnlyMemory<byte> _unread;

    /// <summary><c>TunnelService.OpenTunnel</c> with responses of this type.</summary>
    public static Method<HttpData, TunnelChunk> OpenTunnel { get; } = new(
        MethodType.DuplexStreaming,
        "ipfscluster.v1.TunnelService",
        "OpenTunnel",
        Marshallers.Create(static request => request.ToByteArray(), HttpData.Parser.ParseFrom),
        Marshallers.Create(static (_, _) => throw new NotSupportedException("a chunk is only received"), Read));

    public bool IsEmpty => _unread.IsEmpty;

    /// <summary>Moves as many bytes as fit, and returns their number. The array goes back to the pool with the last one.</summary>
    public int MoveTo(Span<byte> destination)
    {
        var length = Math.Min(destination.Length, _unread.Length);
        _unread.Span[..length].CopyTo(destination);
        _unread = _unread[length..];
        if (IsEmpty && Interlocked.Exchange(ref _array, null) is { } array)
            ArrayPool<byte>.Shared.Return(array);
        return length;
    }

    private static TunnelChunk Read(DeserializationContext context)
    {
        var array = ArrayPool<byte>.Shared.Rent(context.PayloadLength);
        context.PayloadAsReadOnlySequence().CopyTo(array);
        var chunk = new TunnelChunk { _array = array };
        var reader = new ProtoReader(array.AsSpan(0, context.PayloadLength));
        while (reader.Next(out var field))
        {
            if (field != HttpData.DataFieldNumber)
                reader.Skip();
            else if (reader.Bytes() is var data && array.AsSpan().Overlaps(data, out var offset))
                chunk._unread = array.AsMemory(offset, data.Length);
        }

        return reader.Malformed ? throw new InvalidDataException("the consensus service sent a malformed message") : chunk;
    }
}
