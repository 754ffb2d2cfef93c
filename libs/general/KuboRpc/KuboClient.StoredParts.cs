using System.Runtime.CompilerServices;
using Ipld;

namespace KuboRpc;

public sealed partial class KuboClient
{
    private const int BlocksPerLookup = 100;

    /// <summary>
    /// Lists CIDs that can be pinned without a fetch, and whose pins keep every stored block that can be reached from some roots. They are
    /// whole DAGs, and single blocks under their raw CIDs. Content on Kubo's denylist cannot be read, and is left out.
    /// </summary>
    public async IAsyncEnumerable<Cid> ListStoredPartsAsync(
        IEnumerable<Cid> roots, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var (queued, expanded) = (new Stack<Cid[]>(roots.Chunk(BlocksPerLookup)), new HashSet<Cid>());
        while (queued.TryPop(out var chunk))
        {
            var stored = await FindStoredAsync(chunk, cancellationToken);
            var nodes = Array.FindAll(stored, static cid => cid.Codec != Multicodec.Raw);
            var areWhole = nodes.Length == 0 || await AreWholeAsync(nodes, cancellationToken);
            foreach (var cid in stored)
                yield return areWhole ? cid : Cid.CreateV1(Multicodec.Raw, cid.Multihash);
            foreach (var node in areWhole ? [] : nodes.Where(expanded.Add))
            {
                foreach (var links in (await GetReadableLinksAsync(node, cancellationToken)).Chunk(BlocksPerLookup))
                    queued.Push(links);
            }
        }
    }

    private async Task<Cid[]> FindStoredAsync(Cid[] blocks, CancellationToken cancellationToken)
    {
        try
        {
            return [.. blocks.Except(await FindMissingBlocksAsync(blocks, cancellationToken))];
        }
        catch (KuboException error) when (error.Cause == KuboErrorCause.Blocked)
        {
            return await blocks.ToAsyncEnumerable().Where(async (cid, token) => await ReadLocalBlockAsync(cid, token) is not null)
                .ToArrayAsync(cancellationToken);
        }
    }

    private async Task<bool> AreWholeAsync(Cid[] roots, CancellationToken cancellationToken)
    {
        try
        {
            await ListReferencesAsync(roots, cancellationToken).LongCountAsync(cancellationToken);
            return true;
        }
        catch (KuboException error) when (error is KuboTimeoutException or { IsDaemonAway: false })
        {
            return false;
        }
    }

    /// <summary>A block that can be read but not decoded has no links. Any other error is thrown, because it may hide some.</summary>
    private async Task<IEnumerable<Cid>> GetReadableLinksAsync(Cid node, CancellationToken cancellationToken)
    {
        var data = await ReadLocalBlockAsync(node, cancellationToken)
            ?? throw new InvalidKuboResponseException($"the IPFS daemon cannot read its block {node}; check its disk");
        try
        {
            return node.Codec == Multicodec.DagPb
                ? DagPbNode.Decode(data).Links.Select(static link => link.Cid)
                : await GetLinksAsync(node, cancellationToken);
        }
        catch (Exception error) when (error is IpldDecodeException or KuboException { IsDaemonAway: false } and not KuboTimeoutException)
        {
            return [];
        }
    }
}
