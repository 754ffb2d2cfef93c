using System.Buffers.Binary;

namespace Libp2p.Pubsub;

/// <summary>
/// The peers to which the author of a message has sent it directly. It travels beside the message, so that receivers need not relay it to
/// those peers. A peer is named by the last four bytes of its ID, which are part of a key or a hash.
/// </summary>
/// <remarks>The list is not signed. A wrong one can delay a message until it is offered by IHAVE, but cannot change it.</remarks>
internal sealed class Recipients
{
    /// <summary>The field of a frame that holds the list. It is in the range for experimental extensions, and others skip it.</summary>
    public const int FieldNumber = 0x2C1D57;

    public const int MaxCount = 1024;

    private readonly uint[] _sorted;

    private Recipients(uint[] names)
    {
        Array.Sort(names);
        _sorted = names;
    }

    public static Recipients FromPeers(IEnumerable<PeerId> peers) => new([.. peers.Select(GetName)]);

    /// <summary>Reads a list. Returns null for one that is malformed or too long, so that the message is relayed as usual.</summary>
    public static Recipients? Parse(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % sizeof(uint) != 0 || bytes.Length > MaxCount * sizeof(uint))
            return null;
        var names = new uint[bytes.Length / sizeof(uint)];
        for (var i = 0; i < names.Length; i++)
            names[i] = BinaryPrimitives.ReadUInt32BigEndian(bytes[(i * sizeof(uint))..]);
        return new(names);
    }

    public bool Contains(PeerId peer) => _sorted.AsSpan().BinarySearch(GetName(peer)) >= 0;

    public bool HasSamePeers(Recipients? other) => other is not null && _sorted.AsSpan().SequenceEqual(other._sorted);

    public byte[] ToBytes()
    {
        var bytes = new byte[_sorted.Length * sizeof(uint)];
        for (var i = 0; i < _sorted.Length; i++)
            BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(i * sizeof(uint)), _sorted[i]);
        return bytes;
    }

    private static uint GetName(PeerId peer) =>
        peer.Bytes.Length < sizeof(uint) ? 0 : BinaryPrimitives.ReadUInt32BigEndian(peer.Bytes[^sizeof(uint)..]);
}
