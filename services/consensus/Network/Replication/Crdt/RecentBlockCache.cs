using Ipld;
using Libp2p.Bitswap;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Serves fetched nodes before they are merged and stored. Peers that are connected only to this one request them at the same moment and would have to wait for
/// the next request otherwise. Bounded; the oldest are removed.
/// </summary>
internal sealed class RecentBlockCache(IBlockStore store) : IBlockStore
{
    /// <summary>Bytes kept: some batches of pins.</summary>
    internal const int MaxBytes = 4 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<Cid, ReadOnlyMemory<byte>> _recent = [];
    private readonly Queue<Cid> _order = new();
    private long _bytes;

    public ValueTask<ReadOnlyMemory<byte>?> GetAsync(Cid cid, CancellationToken cancellationToken) =>
        Find(cid) is { } recent ? new((ReadOnlyMemory<byte>?)recent) : store.GetAsync(cid, cancellationToken);

    public ValueTask<int?> GetSizeAsync(Cid cid, CancellationToken cancellationToken) =>
        Find(cid) is { } recent ? new(recent.Length) : store.GetSizeAsync(cid, cancellationToken);

    public ValueTask PutAsync(Block block, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (block.Data.Length <= MaxBytes && _recent.TryAdd(block.Cid, block.Data))
            {
                _order.Enqueue(block.Cid);
                _bytes += block.Data.Length;
                while (_bytes > MaxBytes)
                {
                    _recent.Remove(_order.Dequeue(), out var oldest);
                    _bytes -= oldest.Length;
                }
            }
        }

        return store.PutAsync(block, cancellationToken);
    }

    private ReadOnlyMemory<byte>? Find(Cid cid)
    {
        lock (_lock)
            return _recent.TryGetValue(cid, out var data) ? data : (ReadOnlyMemory<byte>?)null;
    }
}
