using Cluster.Consensus.Clients;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.History;
using Ipld;

namespace Cluster.Consensus.Undo;

/// <summary>Finds the records that the unpin of one CID has removed. Thread-safe.</summary>
public sealed class RemovedPinReader(PinStore state, IClusterDagReader dags)
{
    /// <summary>Returns the last removal of a CID.</summary>
    /// <exception cref="ClusterException">There is none, or the CID is in the pinset.</exception>
    public RemovedPin Get(Cid cid) => state.History.Find(cid) ?? throw new ClusterException(ClusterErrorKind.NotFound, state.Contains(cid)
        ? $"{cid} is in the pinset"
        : $"this peer has no removed pin {cid}: it was purged, is older than replicas.unpin_history, or is known to other peers only");

    /// <summary>Returns the removed shards and cluster DAG of a meta pin, followed by the pin itself.</summary>
    public async Task<IReadOnlyList<RemovedPin>> GetPartsAsync(RemovedPin root, CancellationToken cancellationToken)
    {
        if (root.Pin.Type != PinType.Meta)
            return [root];
        var shards = await dags.ReadShardsAsync(FindAnyPin, root.Pin.Reference, cancellationToken);
        var parts = shards.Append(root.Pin.Reference).Distinct().Select(state.History.Find).OfType<RemovedPin>();
        return [.. parts.Where(part => part.Pin.Type is PinType.Shard or PinType.ClusterDag), root];
    }

    private Pin? FindAnyPin(Cid cid) => state.Find(cid) ?? state.History.Find(cid)?.Pin;
}
