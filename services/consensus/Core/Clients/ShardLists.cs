using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Clients;

/// <summary>Finds the shards of sharded content. Its root holds no blocks, so whatever is asked of the root applies to them.</summary>
public static class ShardLists
{
    private const int MaxConcurrentReads = 16;

    /// <summary>Returns whether a list could not be read because the IPFS daemon works, but has not found a block.</summary>
    public static bool IsLost(ClusterException error) => error.InnerException is TimeoutException;

    /// <summary>Returns whether a list is lost or has a corrupt block. Unlike a failure of the daemon, that may last for good.</summary>
    public static bool IsLostOrCorrupt(ClusterException error) =>
        IsLost(error) || error.InnerException is FormatException or ClusterException { Cause: ErrorCause.CopyNotHealed };

    /// <summary>Reads the list of a cluster DAG.</summary>
    /// <exception cref="ClusterException">The IPFS daemon cannot read the list.</exception>
    public static async Task<ShardList> ReadListAsync(
        this IClusterDagReader dags, PinStore state, Cid clusterDag, CancellationToken cancellationToken)
    {
        var links = await dags.ReadLinksAsync(clusterDag, cancellationToken);
        if (links.Count <= 1 || links.Any(link => Find(link) is { Type: PinType.Shard } or { MaxDepth: not 0 }))
            return new(clusterDag, [], links);

        // With thousands of shards, the top block links pages, and those link the shards. Nothing in a block says which kind it is.
        var first = await dags.ReadLinksAsync(links[0], cancellationToken);
        var isPage = first.Any(link => Find(link) is { Type: PinType.Shard })
            || (first.Count == ShardingSink.MaxLinks && first.All(static link => link.Codec == Multicodec.DagCbor));
        if (!isPage)
            return new(clusterDag, [], links);
        List<Cid> shards = [.. first];
        foreach (var page in links.Skip(1))
            shards.AddRange(await dags.ReadLinksAsync(page, cancellationToken));
        return new(clusterDag, [.. links.Select(ShardParts.GetPagePin)], shards);

        Pin? Find(Cid cid) => state.Find(cid) ?? state.History.Find(cid)?.Pin;
    }

    /// <summary>Reads the lists of many roots, several at a time, and returns each with its list or with the error.</summary>
    public static async IAsyncEnumerable<(Pin Root, ShardList? List, ClusterException? Error)> ReadListsAsync(
        this IClusterDagReader dags, PinStore state, IEnumerable<Pin> roots,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var chunk in roots.Chunk(MaxConcurrentReads))
        {
            foreach (var result in await Task.WhenAll(chunk.Select(ReadAsync)))
                yield return result;
        }

        async Task<(Pin, ShardList?, ClusterException?)> ReadAsync(Pin root)
        {
            try
            {
                return (root, await dags.ReadListAsync(state, root.Reference, cancellationToken), null);
            }
            catch (ClusterException error)
            {
                return (root, null, error);
            }
        }
    }

    /// <summary>Returns the roots of all sharded files.</summary>
    public static IEnumerable<Pin> ListShardedRoots(this StateSnapshot snapshot)
    {
        using var roots = snapshot.GetByType(PinType.Meta);
        while (roots.MoveNext())
        {
            if (snapshot.Find(roots.Cid) is { Reference.IsDefined: true } root)
                yield return root;
        }
    }

    /// <summary>Returns the shards that a cluster DAG lists, whether or not they are pinned.</summary>
    /// <exception cref="ClusterException">The IPFS daemon cannot read the list.</exception>
    public static async Task<IReadOnlyList<Cid>> ReadShardsAsync(
        this IClusterDagReader dags, PinStore state, Cid clusterDag, CancellationToken cancellationToken) =>
        (await dags.ReadListAsync(state, clusterDag, cancellationToken)).Shards;

    /// <summary>Returns the CIDs of the pins that hold the blocks of a pin: its shards, or else the pin itself.</summary>
    public static async Task<IReadOnlyList<Cid>> GetStoredCidsAsync(
        this IClusterDagReader dags, PinStore state, Cid cid, CancellationToken cancellationToken)
    {
        var pin = state.Find(cid) ?? throw ClusterException.NotPinned();
        return pin.Type == PinType.Meta ? await dags.ReadShardsAsync(state, pin.Reference, cancellationToken) : [cid];
    }
}
