using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Clients;

/// <summary>Finds the shards of sharded content. Its root holds no blocks, so whatever is asked of the root applies to them.</summary>
public static class ShardList
{
    /// <summary>Returns the shards that a cluster DAG lists, whether or not they are pinned.</summary>
    /// <exception cref="ClusterException">The IPFS daemon cannot read the list.</exception>
    public static Task<IReadOnlyList<Cid>> ReadShardsAsync(
        this IClusterDagReader dags, PinStore state, Cid clusterDag, CancellationToken cancellationToken) =>
        dags.ReadShardsAsync(state.Find, clusterDag, cancellationToken);

    /// <summary>Returns the shards that a cluster DAG lists. The function returns the pin of a CID, by which shards are known.</summary>
    /// <exception cref="ClusterException">The IPFS daemon cannot read the list.</exception>
    public static async Task<IReadOnlyList<Cid>> ReadShardsAsync(
        this IClusterDagReader dags, Func<Cid, Pin?> find, Cid clusterDag, CancellationToken cancellationToken)
    {
        var links = await dags.ReadLinksAsync(clusterDag, cancellationToken);
        if (links.Count <= 1 || links.Any(link => find(link) is not null))
            return links;

        // With thousands of shards, the list links nodes that are no pins, and those link the shards.
        List<Cid> shards = [];
        foreach (var node in links)
            shards.AddRange(await dags.ReadLinksAsync(node, cancellationToken));
        return shards.Any(shard => find(shard) is { Type: PinType.Shard }) ? shards : links;
    }

    /// <summary>Returns the CIDs of the pins that hold the blocks of a pin: its shards, or else the pin itself.</summary>
    public static async Task<IReadOnlyList<Cid>> GetStoredCidsAsync(
        this IClusterDagReader dags, PinStore state, Cid cid, CancellationToken cancellationToken)
    {
        var pin = state.Find(cid) ?? throw new ClusterException(ClusterErrorKind.NotFound, PinValidation.NotInPinset);
        return pin.Type == PinType.Meta ? await dags.ReadShardsAsync(state, pin.Reference, cancellationToken) : [cid];
    }
}
