using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>Stands for a CID in 96 bits. They come from a hash with a secret, so that no client can choose CIDs with equal keys.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct BlockKey(uint First, uint Second, uint Third)
{
    private const int MaxStackBytes = 128;

    private static readonly byte[] Secret = RandomNumberGenerator.GetBytes(16);

    public static BlockKey FromCid(Cid cid)
    {
        var bytes = cid.ToV1().Bytes;
        var length = Secret.Length + bytes.Length;
        var input = length <= MaxStackBytes ? stackalloc byte[length] : new byte[length];
        Secret.CopyTo(input);
        bytes.CopyTo(input[Secret.Length..]);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(input, hash);
        return MemoryMarshal.Read<BlockKey>(hash);
    }
}

/// <summary>A fact about a block, in 16 bytes. <see cref="DagCompleteness"/> defines the values.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct BlockNote(BlockKey Key, int Value);
