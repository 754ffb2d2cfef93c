using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Pinning;

/// <summary>Plans unpins.</summary>
public sealed class UnpinPlanner(PinStore state, IClusterDagReader dags, PinPlanner pins, ILogger logger)
{
    private readonly ShardUsage _usage = new(state, dags, logger);

    /// <summary>The operations for one CID.</summary>
    /// <exception cref="ClusterException">Refused, with the text of the specification.</exception>
    public ValueTask<PlannedWrite> PlanAsync(Cid cid, CancellationToken cancellationToken)
    {
        pins.ThrowIfFollower();
        if (logger.IsEnabled(LogLevel.Information))
            ClusterLog.Unpinning(logger, cid);
        var pin = state.Find(cid) ?? throw new ClusterException(ClusterErrorKind.NotFound, PinValidation.NotInPinset);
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

    /// <summary>Returns the pins of the shards and the cluster DAG of a meta pin, each with whether another root needs it too.</summary>
    internal async Task<IReadOnlyList<(Pin Part, bool IsShared)>> ListPartsAsync(Pin meta, CancellationToken cancellationToken)
    {
        var parts = await GetPartsAsync(meta, cancellationToken);
        var own = (await _usage.SelectUnusedAsync(parts, meta.Cid, cancellationToken)).ToHashSet();
        return [.. parts.Select(state.Find).OfType<Pin>().Select(part => (part, !own.Contains(part.Cid)))];
    }

    private async Task<Cid[]> GetPartsAsync(Pin meta, CancellationToken cancellationToken)
    {
        var links = await dags.ReadShardsAsync(state, meta.Reference, cancellationToken);
        return [.. links.Where(link => state.Find(link) is { Type: PinType.Shard }), meta.Reference];
    }

    /// <summary>Plans the unpin of a meta pin with its cluster DAG and the shards that no other one shares.</summary>
    private async ValueTask<PlannedWrite> PlanMetaAsync(Pin meta, CancellationToken cancellationToken)
    {
        var parts = await GetPartsAsync(meta, cancellationToken);
        var unused = await _usage.SelectUnusedAsync(parts, meta.Cid, cancellationToken);
        return new PlannedWrite(meta, [.. unused.Append(meta.Cid).Select(static cid => StateOperation.Remove(cid))]);
    }

    /// <summary>Plans the unpin of a part without a root, as a failed add leaves it.</summary>
    private async ValueTask<PlannedWrite> PlanPartAsync(Pin part, string kind, CancellationToken cancellationToken) =>
        (await _usage.SelectUnusedAsync([part.Cid], default, cancellationToken)).Count > 0
            ? new PlannedWrite(part, [StateOperation.Remove(part.Cid)])
            : throw FailedPrecondition($"cannot unpin a {kind} directly. Unpin content root CID instead");

    private static ClusterException FailedPrecondition(string text) => new(ClusterErrorKind.FailedPrecondition, text);
}
