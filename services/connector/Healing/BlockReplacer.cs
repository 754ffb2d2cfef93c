using Cluster.IpfsUploads;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>Returns the bytes of a block from another peer, checked against its CID; null if no peer has them.</summary>
public delegate Task<byte[]?> BlockSource(Cid block, Cid pin, CancellationToken cancellationToken);

/// <summary>Replaces corrupt blocks, which the IPFS daemon neither overwrites nor deletes while they are pinned.</summary>
internal sealed class BlockReplacer(IBlockRepository repository, PinSuspender pins, BlockSource source)
{
    /// <summary>Replaces blocks of a pin by good ones. Leaves the pins that hold them suspended.</summary>
    /// <returns>The reason why blocks are not replaced, or null.</returns>
    public async Task<string?> ReplaceAsync(Cid root, IReadOnlyList<KuboBlock> blocks, CancellationToken cancellationToken)
    {
        // Pins that are suspended already may hold the blocks too, and the IPFS daemon does not name them.
        HashSet<Cid> tried = [root, .. pins.Pins.Select(pin => pin.Cid)];
        var holders = tried.ToList();
        var aliases = blocks.Where(block => block.Cid.Codec != Multicodec.Raw).Select(CreateAlias).ToList();
        while (repository.MayUnpin && holders.Count > 0)
        {
            foreach (var holder in holders)
                await pins.TrySuspendAsync(holder, aliases, cancellationToken);
            var kept = await repository.RemoveAsync(blocks, cancellationToken);
            await PutAsync(blocks, cancellationToken);
            blocks = [.. blocks.Where(block => kept.Any(item => item.Block == block.Cid))];
            if (blocks.Count == 0)
                return null;
            holders = [.. kept.Select(item => item.Pin).OfType<Cid>().Where(tried.Add)];
        }

        return await ReplaceAllAsync(root, blocks, cancellationToken);
    }

    /// <summary>Returns a good node under another hash. It keeps the blocks below reachable while the corrupt node is deleted.</summary>
    private static KuboBlock CreateAlias(KuboBlock block) => block with { Cid = BlockComparison.GetAlias(block, block.Cid.Codec) };

    /// <summary>Replaces all corrupt blocks of the repository or none. It needs no walk of the pins, which other damage can fail.</summary>
    private async Task<string?> ReplaceAllAsync(Cid root, IReadOnlyList<KuboBlock> blocks, CancellationToken cancellationToken)
    {
        await foreach (var corrupt in repository.VerifyAllAsync(remove: false, cancellationToken))
        {
            if (await source(corrupt, root, cancellationToken) is null)
                return $"the IPFS daemon can only delete all of its corrupt blocks, and no peer has a good copy of {corrupt}";
        }

        // A missing node stops a garbage collection only if it is pinned.
        foreach (var pin in pins.Pins)
            await AliasCorruptNodesAsync(pin, cancellationToken);
        await foreach (var removed in repository.VerifyAllAsync(remove: true, cancellationToken))
        {
            if (await source(removed, root, cancellationToken) is { } data)
                await repository.PutAsync(new KuboBlock(removed, data), cancellationToken);
        }

        await PutAsync(blocks, cancellationToken);
        return null;
    }

    private async Task AliasCorruptNodesAsync(SuspendedPin pin, CancellationToken cancellationToken)
    {
        var walker = new DamageWalker(repository, pin.Cid, pin.IsDirect);
        while (await walker.FindNextAsync(cancellationToken) is var (cid, _))
        {
            if (cid.Codec == Multicodec.Raw || await source(cid, pin.Cid, cancellationToken) is not { } data)
                continue;
            var alias = CreateAlias(new KuboBlock(cid, data));
            await pins.TrySuspendAsync(pin.Cid, [alias], cancellationToken);
            await walker.VisitAsync(alias.Cid, cancellationToken);
        }
    }

    private async Task PutAsync(IReadOnlyList<KuboBlock> blocks, CancellationToken cancellationToken)
    {
        foreach (var block in blocks)
            await repository.PutAsync(block, cancellationToken);
    }
}
