using System.Collections.Concurrent;
using System.Text;
using Libp2p;

namespace Cluster.Model;

/// <summary>
/// Caches the text of peer IDs. Lists repeat the few peers of a cluster in every line, and encoding base58 takes quadratic time. The cache
/// is cleared when it is full, so that IDs of foreign peers do not accumulate. Thread-safe.
/// </summary>
public static class PeerIdTextCache
{
    private const int MaxPeers = 4096;

    private static readonly ConcurrentDictionary<PeerId, byte[]> Texts = new(new BinaryComparer());

    private static readonly ConcurrentDictionary<PeerId, byte[]>.AlternateLookup<ReadOnlySpan<byte>> TextsByBinary =
        Texts.GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>Returns the text of a peer ID in ASCII; empty for an undefined ID.</summary>
    public static ReadOnlySpan<byte> GetText(in PeerId peer) => GetText(peer.Bytes);

    /// <summary>Returns the text of a peer ID in ASCII; empty if the bytes are not a peer ID.</summary>
    public static ReadOnlySpan<byte> GetText(ReadOnlySpan<byte> peer)
    {
        if (peer.IsEmpty)
            return [];
        if (TextsByBinary.TryGetValue(peer, out var text))
            return text;
        if (!PeerId.TryFromBytes(peer, out var id, out _))
            return [];
        text = Encoding.ASCII.GetBytes(id.ToString());
        if (Texts.Count >= MaxPeers)
            Texts.Clear();
        Texts.TryAdd(id, text);
        return text;
    }

    /// <summary>Finds peer IDs by their binary form, so that a lookup creates no object.</summary>
    private sealed class BinaryComparer : IEqualityComparer<PeerId>, IAlternateEqualityComparer<ReadOnlySpan<byte>, PeerId>
    {
        public bool Equals(PeerId x, PeerId y) => x.Equals(y);

        public int GetHashCode(PeerId obj) => GetHashCode(obj.Bytes);

        public bool Equals(ReadOnlySpan<byte> alternate, PeerId other) => alternate.SequenceEqual(other.Bytes);

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = new HashCode();
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }

        public PeerId Create(ReadOnlySpan<byte> alternate) => PeerId.FromBytes(alternate);
    }
}
