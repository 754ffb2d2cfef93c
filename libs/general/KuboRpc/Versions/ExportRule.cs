using Ipld;

namespace KuboRpc;

/// <summary>
/// Tells which blocks Kubo cannot put into a CAR, by <c>dag/export</c> or by its gateway. It stores and pins a block with a long BLAKE3
/// digest, but panics when a CAR reaches it. Before 0.43 that ends its process.
/// </summary>
public static class ExportRule
{
    private const int MaxBlake3Length = 32;

    /// <summary>Returns whether Kubo can export a block. That says nothing about the blocks below it.</summary>
    public static bool Allows(Cid block) => block.Multihash is not { Code: MultihashCode.Blake3, Digest.Length: > MaxBlake3Length };
}
