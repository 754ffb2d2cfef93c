using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Crdt.States;

/// <summary>Counts and hashes the pages of a state, each together with the hash of those before it. Not thread-safe.</summary>
internal sealed class PageDigest
{
    private byte[] _hash = [];

    public int Count { get; private set; }

    public void Add(ReadOnlySpan<byte> page)
    {
        _hash = SHA256.HashData([.. _hash, .. SHA256.HashData(page)]);
        Count++;
    }

    public byte[] ToTrailer()
    {
        byte[] trailer = [(byte)PageKind.Trailer, 0, 0, 0, 0, .. _hash];
        BinaryPrimitives.WriteInt32BigEndian(trailer.AsSpan(1), Count);
        return trailer;
    }
}
