using Cluster.Consensus.Clients;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.History;
using Ipld;

namespace Cluster.Consensus.Undo;

/// <summary>Finds the records that the unpin of one CID has removed. Thread-safe.</summary>
public sealed class RemovedPinReader(PinStore state, IClusterDagReader dags)
{
    /// <summary>Each lost list costs a search. Graces end in the order of the removals, so older lists are lost too.</summary>
    private const int MaxLostLists = 32;

    /// <summary>Returns the last removal of a CID.</summary>
    /// <exception cref="ClusterException">There is none, or the CID is in the pinset.</exception>
    public RemovedPin Get(Cid cid) => state.History.Find(cid) ?? throw new ClusterException(ClusterErrorKind.NotFound, state.Contains(cid)
        ? $"{cid} is in the pinset"
        : $"this peer has no removed pin {cid}: it was purged, is older than replicas.unpin_history, or is known to other peers only");

    /// <summary>Returns the removed shards and cluster DAG of a meta pin, followed by the pin itself.</summary>
    public async Task<IReadOnlyList<RemovedPin>> GetPartsAsync(RemovedPin root, CancellationToken cancellationToken) =>
        root.Pin.Type == PinType.Meta ? GetParts(root, await dags.ReadListAsync(state, root.Pin.Reference, cancellationToken)) : [root];

    /// <summary>Returns the records that a purge of a removed pin ends: not the parts that another file may still need.</summary>
    /// <exception cref="ClusterException">The pin itself is such a part, or the local IPFS daemon cannot read a list.</exception>
    public async Task<IReadOnlyList<RemovedPin>> GetPurgedAsync(RemovedPin removed, CancellationToken cancellationToken)
    {
        var cid = removed.Pin.Cid;
        if (removed.Pin.Type == PinType.Data)
            return [removed];
        IReadOnlyList<RemovedPin> parts;
        try
        {
            parts = await GetPartsAsync(removed, cancellationToken);
        }
        catch (ClusterException error) when (ShardLists.IsLostOrCorrupt(error))
        {
            parts = GetParts(removed, new ShardList(removed.Pin.Reference, [], []));
        }

        var users = await FindOtherUsersAsync(cid, [.. parts.Select(part => part.Pin.Cid)], cancellationToken);
        return users.TryGetValue(cid, out var root)
            ? throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{cid} is a part of the sharded file {root}; purge that CID")
            : [.. parts.Where(part => !users.ContainsKey(part.Pin.Cid))];
    }

    private RemovedPin[] GetParts(RemovedPin root, ShardList list) =>
    [
        .. list.Parts.Select(state.History.Find).OfType<RemovedPin>().Where(part => part.Pin.Type is PinType.Shard or PinType.ClusterDag),
        root,
    ];

    /// <summary>Returns, for each of some parts, another root that lists it and that is in the pinset or can be restored.</summary>
    private async Task<Dictionary<Cid, Cid>> FindOtherUsersAsync(Cid purged, HashSet<Cid> parts, CancellationToken cancellationToken)
    {
        using var snapshot = state.CreateSnapshot();
        var removed = state.History.ListNewest(TimeSpan.MaxValue).SelectMany(page => page).Select(each => each.Pin)
            .Where(pin => pin is { Type: PinType.Meta, Reference.IsDefined: true } && pin.Cid != purged);
        var (users, lost) = (new Dictionary<Cid, Cid>(), 0);
        var roots = snapshot.ListShardedRoots().Concat(removed);
        await foreach (var (root, list, error) in dags.ReadListsAsync(state, roots, cancellationToken))
        {
            if (error is not null && !ShardLists.IsLost(error))
                throw error;
            if (error is not null && !state.Contains(root.Cid) && ++lost == MaxLostLists)
                break;
            foreach (var part in list?.Parts.Where(parts.Contains) ?? [])
                users[part] = root.Cid;
        }

        return users;
    }
}
