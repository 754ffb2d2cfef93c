using System.Collections.Concurrent;
using Cluster.Consensus.Clients;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Finds out what the roots in the pinset need of some shards and cluster DAGs. Thread-safe.</summary>
internal sealed class ShardUsage(PinStore state, IClusterDagReader dags, ILogger logger)
{
    private const int MaxCachedLinks = 200_000;

    private readonly ConcurrentDictionary<Cid, IReadOnlyList<Cid>> _links = new();
    private int _cachedLinks;

    /// <summary>
    /// Returns the factors and the expiry that all roots but one need of some parts. A part that none of them lists has no entry. In doubt,
    /// every part is needed as it is.
    /// </summary>
    public async Task<Dictionary<Cid, PinOptions>> FindNeedsAsync(
        IReadOnlyList<Pin> parts, Cid ignoredRoot, CancellationToken cancellationToken)
    {
        var (asked, needs) = (parts.Select(part => part.Cid).ToHashSet(), new Dictionary<Cid, PinOptions>());
        using var snapshot = state.CreateSnapshot();
        using var roots = snapshot.GetByType(PinType.Meta);
        while (asked.Count > 0 && roots.MoveNext())
        {
            if (roots.Cid == ignoredRoot || snapshot.Find(roots.Cid) is not { Reference.IsDefined: true } root)
                continue;
            try
            {
                foreach (var part in (await GetShardsAsync(root.Reference, cancellationToken)).Append(root.Reference).Where(asked.Contains))
                    needs[part] = ShardRule.Combine(needs.GetValueOrDefault(part, root.Options), root.Options);
            }
            catch (ClusterException error)
            {
                PinningLog.ShardsKept(logger, asked.Count, root.Cid, error.Message);
                return parts.ToDictionary(part => part.Cid, part => part.Options);
            }
        }

        return needs;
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
