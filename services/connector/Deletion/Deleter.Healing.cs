using System.Collections.Concurrent;
using Cluster.Connector.Blocks;
using Cluster.Connector.Healing;
using Cluster.Connector.Space;
using Cluster.Contracts;
using Cluster.Hosting;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

// Healing removes a pin only under a link in Kubo's MFS, which unlike a pin tolerates damage, and a block only for its good bytes.
public sealed partial class Deleter
{
    private readonly ConcurrentDictionary<SuspendedPin, bool> _linked = new();

    /// <inheritdoc cref="IBlockRepository.ProtectAsync"/>
    internal async Task ProtectAsync(SuspendedPin pin, IReadOnlyList<KuboBlock> aliases, CancellationToken cancellationToken)
    {
        KuboBlock[] nodes = [.. aliases, LinkDirectory.Create(aliases.Select(node => node.Cid).Prepend(pin.Cid))];
        foreach (var node in nodes)
            await client.PutBlockAsync(node, cancellationToken);
        await client.LinkFileAsync(nodes[^1].Cid, $"{GetPath(pin)}/{Guid.NewGuid():N}", cancellationToken);
        foreach (var node in nodes)
        {
            if (BlockDamage.FromBytes(node.Cid, await client.ReadLocalBlockAsync(node.Cid, cancellationToken)) is { } damage)
                throw new InvalidKuboResponseException($"could not protect {pin.Cid} from garbage collection: {damage}");
        }

        _linked[pin] = true;
    }

    /// <summary>Removes a pin that has just been protected.</summary>
    internal async Task SuspendAsync(SuspendedPin pin, CancellationToken cancellationToken)
    {
        if (Invariant.Holds(_linked.TryRemove(pin, out _), "healing links a copy before it removes its pin", pin.Cid, logger))
            await client.UnpinAsync(pin.Cid, cancellationToken);
    }

    /// <summary>Removes the link of a pin that has been restored or is being deleted.</summary>
    internal async Task UnprotectAsync(SuspendedPin pin, CancellationToken cancellationToken)
    {
        var mayGo = await client.IsPinnedAsync(pin.Cid, cancellationToken) || uploads.Gate.IsBeingRemoved(pin.Cid);
        if (!mayGo)
            throw new InvalidKuboResponseException($"the IPFS daemon has not restored the pin of {pin.Cid}");
        await client.RemoveFileAsync(GetPath(pin), cancellationToken);
    }

    /// <inheritdoc cref="IBlockRepository.RemoveAsync"/>
    internal async Task<IReadOnlyList<(Cid Block, Cid? Pin)>> RemoveBlocksAsync(
        IReadOnlyList<KuboBlock> replacements, CancellationToken cancellationToken)
    {
        foreach (var block in replacements)
        {
            if (!Invariant.Holds(BlockHash.Matches(block.Cid, block.Data.Span) != false, "healing has the good bytes", block.Cid, logger))
                throw new InvalidKuboResponseException($"the replacement of block {block.Cid} does not match its hash");
        }

        using var withoutPins = await fetches.PauseAsync(cancellationToken);
        return await client.RemoveBlocksAsync(replacements.Select(static block => block.Cid), cancellationToken);
    }

    /// <summary>Removes the blocks that Kubo itself finds corrupt.</summary>
    internal IAsyncEnumerable<Cid> RemoveCorruptBlocksAsync(CancellationToken cancellationToken) =>
        client.RemoveCorruptBlocksAsync(cancellationToken);

    private static string GetPath(SuspendedPin pin) => $"/{Space.UserFiles.OwnPrefix}{pin.Id:N}";
}
