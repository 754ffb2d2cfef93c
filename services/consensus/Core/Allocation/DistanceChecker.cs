using Ipld;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>
/// Selects the peer that acts for a CID: the one with the least distance, which is blake2b-256(CID) XOR blake2b-256(peer id), compared byte by byte. Every
/// peer gets the same result without communication.
/// </summary>
public sealed class DistanceChecker
{
    private const int Size = 32;

    private readonly byte[] _own;
    private readonly byte[][] _others;

    /// <param name="self">This peer.</param>
    /// <param name="candidates">The other peers; <paramref name="self"/> among them is ignored.</param>
    public DistanceChecker(PeerId self, IEnumerable<PeerId> candidates)
    {
        ArgumentNullException.ThrowIfNull(candidates);
        _own = Hash(self.Bytes);
        _others = [.. candidates.Where(peer => peer != self).Select(peer => Hash(peer.Bytes))];
    }

    /// <summary>Whether no other candidate is strictly nearer to the CID.</summary>
    public bool IsClosest(in Cid cid)
    {
        var target = Hash(cid.Bytes);
        foreach (var other in _others)
        {
            if (IsCloser(other, _own, target))
                return false;
        }

        return true;
    }

    // The first byte in which the two peers differ decides: the one closer to the target's byte.
    private static bool IsCloser(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b, ReadOnlySpan<byte> target)
    {
        var i = a.CommonPrefixLength(b);
        return i < Size && (a[i] ^ target[i]) < (b[i] ^ target[i]);
    }

    private static byte[] Hash(ReadOnlySpan<byte> data) => MultihashSum.Compute(MultihashCode.Blake2bMin + Size - 1, data).Digest.ToArray();
}
