using Cluster.Consensus.Clients;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Finds out what the roots in the pinset need of some shards and cluster DAGs. Thread-safe.</summary>
internal sealed class ShardUsage(PinStore state, IClusterDagReader dags, ILogger logger)
{
    /// <summary>
    /// Returns the factors and the expiry that all roots but one need of some parts. A part that none of them lists has no entry. In doubt,
    /// every part is needed as it is.
    /// </summary>
    public async Task<Dictionary<Cid, PinOptions>> FindNeedsAsync(
        IReadOnlyList<Pin> parts, Cid ignoredRoot, CancellationToken cancellationToken)
    {
        var (asked, needs) = (parts.Select(part => part.Cid).ToHashSet(), new Dictionary<Cid, PinOptions>());
        using var snapshot = state.CreateSnapshot();
        var others = snapshot.ListShardedRoots().Where(root => asked.Count > 0 && root.Cid != ignoredRoot);
        await foreach (var (root, list, error) in dags.ReadListsAsync(state, others, cancellationToken))
        {
            if (list is null)
            {
                PinningLog.ShardsKept(logger, asked.Count, root.Cid, error!.Message);
                return parts.ToDictionary(part => part.Cid, part => part.Options);
            }

            foreach (var part in list.Parts.Where(asked.Contains))
                needs[part] = ShardRule.Combine(needs.GetValueOrDefault(part, root.Options), root.Options);
        }

        return needs;
    }
}
