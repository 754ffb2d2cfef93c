using System.Collections.Concurrent;
using Cluster.Consensus.Clients;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Finds the shards and cluster DAGs that no root in the pinset needs. Thread-safe.</summary>
internal sealed class ShardUsage(PinStore state, IClusterDagReader dags, ILogger logger)
{
    private const int MaxCachedLinks = 200_000;

    private readonly ConcurrentDictionary<Cid, IReadOnlyList<Cid>> _links = new();
    private int _cachedLinks;

    /// <summary>Returns those of some parts that no root needs, except <paramref name="leavingRoot"/>. In doubt it returns none.</summary>
    public async Task<IReadOnlyList<Cid>> SelectUnusedAsync(IReadOnlyList<Cid> parts, Cid leavingRoot, CancellationToken cancellationToken)
    {
        var unused = parts.ToHashSet();
        using var snapshot = state.CreateSnapshot();
        using var roots = snapshot.GetByType(PinType.Meta);
        while (unused.Count > 0 && roots.MoveNext())
        {
            if (roots.Cid == leavingRoot || snapshot.Find(roots.Cid) is not { Reference.IsDefined: true } root)
                continue;
            try
            {
                unused.Remove(root.Reference);
                unused.ExceptWith(await GetShardsAsync(root.Reference, cancellationToken));
            }
            catch (ClusterException error)
            {
                PinningLog.ShardsKept(logger, unused.Count, root.Cid, error.Message);
                return [];
            }
        }

        return [.. parts.Where(unused.Contains)];
    }

    /// <summary>Returns the shards that a cluster DAG lists.</summary>
    /// <exception cref="ClusterException">The IPFS daemon cannot read it.</exception>
    private async Task<IReadOnlyList<Cid>> GetShardsAsync(Cid clusterDag, CancellationToken cancellationToken)
    {
        if (_links.TryGetValue(clusterDag, out var cached))
            return cached;
        var links = await dags.ReadShardsAsync(state, clusterDag, cancellationToken);
        if (Interlocked.Add(ref _cachedLinks, links.Count + 1) > MaxCachedLinks)
        {
            _links.Clear();
            Volatile.Write(ref _cachedLinks, 0);
        }

        return _links[clusterDag] = links;
    }
}
