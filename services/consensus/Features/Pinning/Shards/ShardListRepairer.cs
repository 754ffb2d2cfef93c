using Cluster.Consensus.Clients;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Google.Protobuf;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Stores the blocks of a list of shards again. They follow from the CIDs of the shards alone, and the CID of the cluster DAG proves that
/// the result is right. Thread-safe.
/// </summary>
public sealed class ShardListRepairer(PinStore state, IIpfsConnector daemon, Random random)
{
    /// <summary>
    /// Finds the lists of cluster DAGs whose blocks are lost. The pin of each shard names the previous one, so a file is a chain from its
    /// last shard. A file is not found if it has lost a shard, or if another file has added one of its shards after a different one.
    /// </summary>
    public Dictionary<Cid, ShardList> Find(IReadOnlySet<Cid> clusterDags)
    {
        Dictionary<Cid, Cid> previous = [];
        using (var snapshot = state.CreateSnapshot())
        using (var shards = snapshot.List(new PinFilter { Types = PinType.Shard }))
        {
            while (shards.MoveNext())
            {
                var shard = shards.Current;
                previous[shard.Cid] = shard.Reference;
            }
        }

        Dictionary<Cid, ShardList> found = [];
        foreach (var last in previous.Keys.Except(previous.Values))
        {
            List<Cid> chain = [];
            for (var shard = last; shard.IsDefined && chain.Count <= previous.Count; shard = previous.GetValueOrDefault(shard))
                chain.Add(shard);
            chain.Reverse();
            var blocks = ShardingSink.EncodeList(chain);
            if (clusterDags.Contains(blocks[0].Cid))
                found[blocks[0].Cid] = new(blocks[0].Cid, [.. blocks.Skip(1).Select(page => ShardParts.GetPagePin(page.Cid))], chain);
        }

        return found;
    }

    /// <summary>Gives the blocks of a list to the local IPFS daemon, which keeps them as an upload until their pins take over.</summary>
    public async Task StoreAsync(ShardList list, CancellationToken cancellationToken)
    {
        // Another program may have encoded the list differently. Its blocks then have to come from a peer that still has them.
        var blocks = ShardingSink.EncodeList(list.Shards);
        if (blocks[0].Cid != list.ClusterDag)
            return;
        var id = new byte[16];
        random.NextBytes(id);
        var end = new V1.UploadEnd { UploadId = ByteString.CopyFrom(id), Pinning = V1.UploadPinning.Blocks };
        end.Roots.Add(list.Pages.Append(list.ClusterDag).Select(cid => cid.ToByteString()));
        var messages = blocks.Select(IReadOnlyList<V1.Block> (block) =>
            [new() { Cid = block.Cid.ToByteString(), Data = ByteString.CopyFrom(block.Data.Span) }]);
        await daemon.PutBlocksAsync(messages.ToAsyncEnumerable(), () => end, static _ => { }, cancellationToken);
    }
}
