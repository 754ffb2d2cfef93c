using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Pinning;

/// <summary>A planned unpin.</summary>
/// <param name="Pin">The pin in the pinset.</param>
/// <param name="Operations">The operations to commit.</param>
public readonly record struct UnpinPlan(Pin Pin, StateOperation[] Operations);

/// <summary>Plans unpins.</summary>
public sealed class UnpinPlanner(PinStore state, IClusterDagReader dags, PinPlanner pins, ILogger logger)
{
    /// <summary>The operations for one CID.</summary>
    /// <exception cref="ClusterException">Refused, with the text of the specification.</exception>
    public ValueTask<UnpinPlan> PlanAsync(Cid cid, CancellationToken cancellationToken)
    {
        pins.ThrowIfFollower();
        if (logger.IsEnabled(LogLevel.Information))
            ClusterLog.Unpinning(logger, cid);
        var pin = state.Find(cid) ?? throw new ClusterException(ClusterErrorKind.NotFound, PinValidation.NotInPinset);
        switch (pin.Type)
        {
            case PinType.Data:
                return new(new UnpinPlan(pin, [StateOperation.Remove(cid)]));
            case PinType.Shard:
                throw FailedPrecondition("cannot unpin a shard directly. Unpin content root CID instead");
            case PinType.ClusterDag:
                throw FailedPrecondition("cannot unpin a Cluster DAG directly. Unpin content root CID instead");
            case PinType.Meta:
                return PlanMetaAsync(pin, cancellationToken);
            default:
                throw FailedPrecondition("unrecognized pin type");
        }
    }

    /// <summary>Plans the unpin of a meta pin with its shards and cluster DAG. As in v1.1.6, a shard that another DAG shares is unpinned too.</summary>
    private async ValueTask<UnpinPlan> PlanMetaAsync(Pin meta, CancellationToken cancellationToken)
    {
        var operations = new List<StateOperation>();
        foreach (var shard in await dags.ReadLinksAsync(meta.Reference, cancellationToken))
        {
            // Skip links that are not shards in the pinset.
            if (state.Find(shard) is { Type: PinType.Shard })
                operations.Add(StateOperation.Remove(shard));
        }

        operations.Add(StateOperation.Remove(meta.Reference));
        operations.Add(StateOperation.Remove(meta.Cid));
        return new UnpinPlan(meta, [.. operations]);
    }

    private static ClusterException FailedPrecondition(string text) => new(ClusterErrorKind.FailedPrecondition, text);
}
