using System.Collections.Immutable;
using Cluster.Contracts;
using Cluster.IpfsUploads;
using Ipld;

namespace Cluster.Connector.Healing;

/// <summary>The good blocks that running uploads offer for healing. See <see cref="BlockComparison"/>. Thread-safe.</summary>
public sealed class SpareBlocks(IBlockRepository repository)
{
    private ImmutableList<Offer> _offers = [];

    /// <summary>Offers spares until the result is disposed.</summary>
    /// <param name="spares">The corrupt blocks, each with the CID under which the IPFS daemon stores its good bytes.</param>
    public IDisposable Add(IEnumerable<(Cid Block, Cid StoredAs)> spares)
    {
        var offer = new Offer(this);
        foreach (var (block, storedAs) in spares)
            offer.Spares[GetKey(block)] = storedAs;
        ImmutableInterlocked.Update(ref _offers, offers => offers.Add(offer));
        return offer;
    }

    /// <summary>Returns a source that prefers the spares to another source.</summary>
    public BlockSource Before(BlockSource other) => async (block, pin, cancellationToken) =>
        await ReadAsync(block, cancellationToken) ?? await other(block, pin, cancellationToken);

    // The IPFS daemon stores blocks by their hash alone, and a shard links them as raw whatever their codec.
    private static Cid GetKey(Cid block) => Cid.CreateV1(Multicodec.Raw, block.Multihash);

    private async Task<byte[]?> ReadAsync(Cid block, CancellationToken cancellationToken)
    {
        foreach (var offer in Volatile.Read(ref _offers))
        {
            if (offer.Spares.TryGetValue(GetKey(block), out var spare)
                && await repository.ReadAsync(spare, cancellationToken) is { } data && BlockHash.Matches(block, data) == true)
            {
                return data;
            }
        }

        return null;
    }

    private sealed class Offer(SpareBlocks owner) : IDisposable
    {
        public Dictionary<Cid, Cid> Spares { get; } = [];

        public void Dispose() => ImmutableInterlocked.Update(ref owner._offers, offers => offers.Remove(this));
    }
}
