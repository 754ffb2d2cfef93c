using System.Buffers.Binary;
using System.Security.Cryptography;
using Ipld;

namespace Cluster.Consensus.Serving;

/// <summary>The denied CIDs at one moment. Immutable.</summary>
public sealed class DenialList(IReadOnlyList<Cid> cids)
{
    public static DenialList Empty { get; } = new([]);

    public IReadOnlyList<Cid> Cids => cids;

    /// <summary>A number that is never 0. It is derived from the CIDs, so that it stays valid when this service restarts.</summary>
    public ulong Revision { get; } =
        1 | cids.Aggregate(0UL, static (sum, cid) => sum ^ BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(cid.Multihash.Bytes)));
}
