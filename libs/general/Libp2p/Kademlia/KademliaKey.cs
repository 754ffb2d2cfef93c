using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Libp2p.Kademlia;

/// <summary>A place in the key space: the SHA-2 256 of a peer id or of a key. Nearness is the XOR of two places.</summary>
public readonly struct KademliaKey : IEquatable<KademliaKey>
{
    private readonly UInt128 _high;
    private readonly UInt128 _low;

    private KademliaKey(UInt128 high, UInt128 low) => (_high, _low) = (high, low);

    /// <summary>The place of a key, such as the multihash of some content.</summary>
    public static KademliaKey Of(ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return new KademliaKey(BinaryPrimitives.ReadUInt128BigEndian(hash), BinaryPrimitives.ReadUInt128BigEndian(hash[16..]));
    }

    /// <summary>The place of a peer.</summary>
    public static KademliaKey Of(PeerId peer) => Of(peer.Bytes);

    /// <summary>Returns the number of leading bits that two keys share, 0 to 256.</summary>
    public int CommonPrefix(KademliaKey other)
    {
        var first = _high ^ other._high;
        return first != 0 ? (int)UInt128.LeadingZeroCount(first) : 128 + (int)UInt128.LeadingZeroCount(_low ^ other._low);
    }

    /// <summary>Which of two places is nearer to this one: negative for <paramref name="a"/>.</summary>
    public int CompareDistance(KademliaKey a, KademliaKey b)
    {
        int order = (_high ^ a._high).CompareTo(_high ^ b._high);
        return order != 0 ? order : (_low ^ a._low).CompareTo(_low ^ b._low);
    }

    /// <inheritdoc/>
    public bool Equals(KademliaKey other) => _high == other._high && _low == other._low;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is KademliaKey other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(_high, _low);

    /// <summary>Same place.</summary>
    public static bool operator ==(KademliaKey left, KademliaKey right) => left.Equals(right);

    /// <summary>Other place.</summary>
    public static bool operator !=(KademliaKey left, KademliaKey right) => !left.Equals(right);
}
