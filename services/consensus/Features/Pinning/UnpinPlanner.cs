using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Pinning;

/// <summary>Plans unpins.</summary>
public sealed class UnpinPlanner(PinStore state, ShardPlanner shards, PinPlanner pins, ILogger logger)
{
    /// <summary>The operations for one CID.</summary>
    /// <exception cref="ClusterException">Refused, with the text of the specification.</exception>
    public ValueTask<PlannedWrite> PlanAsync(Cid cid, CancellationToken cancellationToken)
    {
        pins.ThrowIfFollower();
        if (logger.IsEnabled(LogLevel.Information))
            ClusterLog.Unpinning(logger, cid);
        var pin = state.Find(cid) ?? throw ClusterException.NotPinned();
        switch (pin.Type)
        {
            case PinType.Data:
                return new(new PlannedWrite(pin, [StateOperation.Remove(cid)]));
            case PinType.Shard:
                return PlanPartAsync(pin, "shard", cancellationToken);
            case PinType.ClusterDag:
                return PlanPartAsync(pin, "Cluster DAG", cancellationToken);
            case PinType.Meta:
                return PlanMetaAsync(pin, cancellationToken);
            default:
                throw FailedPrecondition("unrecognized pin type");
        }
    }

    /// <summary>Plans the unpin of a meta pin with its cluster DAG and the shards that no other one shares.</summary>
    private async ValueTask<PlannedWrite> PlanMetaAsync(Pin meta, CancellationToken cancellationToken) =>
        new(meta, [.. await shards.PlanRemovalAsync(meta, cancellationToken), StateOperation.Remove(meta.Cid)]);

    /// <summary>Plans the unpin of a part without a root, as a failed add leaves it.</summary>
    private async ValueTask<PlannedWrite> PlanPartAsync(Pin part, string kind, CancellationToken cancellationToken) =>
        await shards.SelectUnneededAsync([part], cancellationToken) is []
            ? throw FailedPrecondition($"cannot unpin a {kind} directly. Unpin content root CID instead")
            : new PlannedWrite(part, [StateOperation.Remove(part.Cid)]);

    private static ClusterException FailedPrecondition(string text) => new(ClusterErrorKind.FailedPrecondition, text);
}
