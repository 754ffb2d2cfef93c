using Cluster.Pinset.CrdtStore;
using Crdt;
using Ipld;
using Libp2p.Bitswap;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>The merged DAG nodes as a block store for bitswap.</summary>
internal sealed class CrdtBlockStore(CrdtStoreReader store) : IBlockStore
{
    public ValueTask<ReadOnlyMemory<byte>?> GetAsync(Cid cid, CancellationToken cancellationToken) =>
        new(KeyOf(cid) is { } key && IfOpen(() => store.TryGet(key, out var bytes) ? bytes : null) is { } found ? found : (ReadOnlyMemory<byte>?)null);

    public ValueTask<int?> GetSizeAsync(Cid cid, CancellationToken cancellationToken) =>
        new(KeyOf(cid) is { } key ? IfOpen(() => store.SizeOf(key)) : null);

    /// <summary>Does nothing: fetched blocks are stored when they are merged.</summary>
    public ValueTask PutAsync(Block block, CancellationToken cancellationToken) => default;

    /// <summary>Null for the CID of something else.</summary>
    private static byte[]? KeyOf(Cid cid)
    {
        try
        {
            return MerkleCrdt.KeyOfBlock(BlockId.FromCid(cid.Bytes));
        }
        catch (CrdtFormatException)
        {
            return null;
        }
    }

    private static T? IfOpen<T>(Func<T?> read)
    {
        try
        {
            return read();
        }
        catch (ObjectDisposedException)
        {
            return default; // the peer stops
        }
    }
}
