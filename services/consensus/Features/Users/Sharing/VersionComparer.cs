using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using Block = Cluster.Contracts.V1.BlockDescriptions.Types.Block;

namespace Cluster.Consensus.Users;

/// <summary>
/// Has the holders of a user's version and of its nearest kept ancestor describe the blocks in which the two differ, so that the user pays
/// once for the others. The sizes in links are not used, because a client can forge them. Thread-safe.
/// </summary>
public sealed class VersionComparer(IConsensus consensus, IPeerCalls calls)
{
    private const int BlocksPerCall = 512;

    /// <summary>Compares a content with its ancestor if its charge calls for that, and stores the result.</summary>
    /// <param name="content">The content.</param>
    /// <param name="owner">The user who keeps it.</param>
    /// <param name="isFetching">Whether the blocks that have arrived so far are to count, if others are missing.</param>
    /// <param name="cancellationToken">Gives the comparison up.</param>
    public async Task CompareAsync(Cid content, string owner, bool isFetching, CancellationToken cancellationToken)
    {
        var owners = consensus.State.Owners;
        var ancestor = SharedCharge.FindAncestorToCompare(owners.GetCharge(owner, content), cid => owners.GetCharge(owner, cid));
        if (!ancestor.IsDefined)
            return;
        var holders = await ListHoldersAsync(content, cancellationToken);
        var earlierHolders = await ListHoldersAsync(ancestor, cancellationToken);
        var difference = new DagDifference(content, ancestor);
        var isAncestorWhole = true;
        while (!difference.IsGivenUp && difference.TakeLevel() is var (later, earlier) && later.Length + earlier.Length > 0)
        {
            foreach (var page in earlier.Chunk(BlocksPerCall).TakeWhile(_ => !difference.IsGivenUp))
            {
                if (await DescribeAsync(earlierHolders, page, cancellationToken) is not { } blocks)
                    return;
                isAncestorWhole &= blocks.Count == page.Length;
                difference.DescribeEarlier(blocks.Values.SelectMany(ListLinks));
            }

            foreach (var page in later.Chunk(BlocksPerCall).TakeWhile(_ => !difference.IsGivenUp))
            {
                if (await DescribeAsync(holders, page, cancellationToken) is not { } blocks)
                    return;
                foreach (var (cid, block) in blocks)
                    difference.DescribeLater(cid, block.Size, block.HidesLinks ? null : ListLinks(block));
            }
        }

        var (bytes, isComplete) = difference.Count();
        if (difference.IsGivenUp)
            owners.Record(content, owner, new(ancestor, Ancestor.UnknownBytes, IsFinal: true));
        else if (isComplete || isFetching)
            owners.Record(content, owner, new(ancestor, bytes, IsFinal: isComplete && isAncestorWhole));

        static IEnumerable<Cid> ListLinks(Block block) => block.Links.Select(static link => link.ToCid());
    }

    /// <summary>Only trusted peers count, because a false size would lower the charge.</summary>
    private async Task<List<PeerId>> ListHoldersAsync(Cid content, CancellationToken cancellationToken)
    {
        if (consensus.State.Find(content) is not { } pin)
            return [];
        var peers = await consensus.PeersAsync(cancellationToken);
        var connected = peers.Where(peer => peer != calls.LocalPeer && consensus.IsTrusted(peer) && calls.IsConnected(peer));
        return [.. connected.Prepend(calls.LocalPeer).Where(peer => !pin.IsRemoteFor(peer))];
    }

    /// <summary>Returns those of some blocks that a holder has; null if none has answered. One that fails leaves the list.</summary>
    private async Task<Dictionary<Cid, Block>?> DescribeAsync(List<PeerId> holders, Cid[] cids, CancellationToken cancellationToken)
    {
        Dictionary<Cid, Block> found = [];
        foreach (var holder in holders.ToArray())
        {
            for (var open = Array.FindAll(cids, cid => !found.ContainsKey(cid)); open.Length > 0;)
            {
                var request = new Contracts.V1.BlockList { Cids = { open.Select(static cid => cid.ToByteString()) } };
                if ((await calls.CallAsync(holder, BlockFactsHandler.Method, request, cancellationToken)).Value
                    is not { Blocks: { Count: > 0 } blocks })
                {
                    holders.Remove(holder);
                    break;
                }

                foreach (var (cid, block) in open.Zip(blocks).Where(static each => each.Second.IsStored))
                    found[cid] = block;
                open = [.. open.Skip(blocks.Count)];
            }
        }

        return holders.Count > 0 ? found : null;
    }
}
