using System.Runtime.CompilerServices;
using Cluster.Connector.Blocks;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Tells which roots have all their blocks stored, while blocks arrive and none is deleted. Asking again is cheap, because it remembers one
/// missing block of each root, and reads the root's DAG again only after that block has arrived. Not thread-safe.
/// </summary>
internal sealed class WholenessCheck(IKuboStore store, BlockTable table)
{
    /// <summary>A block that each root lacked, or null if the root is whole.</summary>
    private readonly Dictionary<Cid, Cid?> _gaps = [];

    /// <summary>Learns the missing block for which a root is left out, each time that this happens.</summary>
    public Action<Cid>? OnGap { get; init; }

    /// <summary>Leaves out those roots of the tracker that are kept only if they are whole, and are not.</summary>
    public async IAsyncEnumerable<Cid> SelectKeptAsync(
        IAsyncEnumerable<(Cid Root, bool IfWhole)> roots, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var chunk in roots.Chunk(StoredPartsWalk.BlocksPerLookup).WithCancellation(cancellationToken))
        {
            var ifWhole = chunk.ToLookup(static kept => kept.IfWhole, static kept => kept.Root);
            foreach (var root in ifWhole[false].Concat(await SelectWholeAsync([.. ifWhole[true]], cancellationToken)))
                yield return root;
        }
    }

    /// <summary>Returns the whole ones of at most <see cref="StoredPartsWalk.BlocksPerLookup"/> roots.</summary>
    public async Task<IEnumerable<Cid>> SelectWholeAsync(IReadOnlyCollection<Cid> roots, CancellationToken cancellationToken)
    {
        var waiting = roots.Where(root => GetGap(root) is not null).ToLookup(root => GetGap(root)!.Value);
        var arrived = waiting.Count > 0 ? await store.FindStoredAsync([.. waiting.Select(static gap => gap.Key)], cancellationToken) : [];
        foreach (var root in arrived.SelectMany(gap => waiting[gap]))
            _gaps[root] = await StoredPartsWalk.FindGapAsync(store, table, root, cancellationToken);
        foreach (var gap in roots.Select(GetGap).OfType<Cid>())
            OnGap?.Invoke(gap);
        return roots.Where(root => GetGap(root) is null);
    }

    private Cid? GetGap(Cid root) => _gaps.GetValueOrDefault(root, root);
}
