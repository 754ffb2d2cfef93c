using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Telemetry;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Pins and unpins: plans the operation, commits it, and returns when it is durable. A <see cref="CallerContext.Owner"/> reaches only its own pins.
/// </summary>
public sealed class PinOperations(IConsensus consensus, PinPlanner pins, UnpinPlanner unpins, IIpfsConnector daemon, LoweringPlanner lowering)
{
    private readonly QuotaGuard _quotas = new(consensus.State);

    /// <summary>The planner for users with the role <c>pin</c>.</summary>
    public OwnedPinPlanner Owned { get; } = new(consensus.State, pins);

    /// <summary>Begins a batch of users' writes that share one commit.</summary>
    public UserWriteBatch BeginBatch() => new(consensus, _quotas);

    /// <summary>Commits the planned operations of one user's request about a content.</summary>
    public async ValueTask WriteAsync(Cid content, StateOperation[] operations, CancellationToken cancellationToken)
    {
        var batch = BeginBatch();
        batch.Add(content, Tracing.CurrentContext, operations);
        await batch.CommitAsync(cancellationToken);
    }

    /// <summary>Commits a pin of a user with the role <c>pin</c>, and returns it as the user sees it.</summary>
    public async ValueTask<Pin> WriteAsync(OwnedWrite write, CancellationToken cancellationToken)
    {
        var batch = BeginBatch();
        batch.AddOwned(write, Tracing.CurrentContext);
        await batch.CommitAsync(cancellationToken);
        return write.Pin;
    }

    /// <summary>Plans a pin. Completes at once, unless it lowers the number of holders: those are asked for their copies.</summary>
    public ValueTask<Pin> PlanPinAsync(Pin requested, CancellationToken cancellationToken)
    {
        var pin = pins.PlanPin(requested, out var lowered);
        if (CallerContext.Current is { } caller)
            pin = pin with { Author = caller.User };
        return lowered is null ? new(pin) : new(lowering.PlanAsync(pin, lowered, cancellationToken));
    }

    /// <summary>Pins; gives the pin as submitted.</summary>
    public async ValueTask<Pin> PinAsync(Pin requested, CancellationToken cancellationToken)
    {
        if (CallerContext.Owner is { } owner)
            return await WriteAsync(Owned.PlanPin(owner, requested, 0), cancellationToken);
        var pin = await PlanPinAsync(requested, cancellationToken);
        await WriteAsync(pin.Cid, [StateOperation.Put(pin)], cancellationToken);
        return pin;
    }

    /// <summary>Unpins; gives the pin as it was.</summary>
    public async ValueTask<Pin> UnpinAsync(Cid cid, CancellationToken cancellationToken)
    {
        var plan = await PlanUnpinAsync(cid, cancellationToken);
        await WriteAsync(cid, plan.Operations, cancellationToken);
        return plan.Pin;
    }

    /// <summary>Plans an unpin. What this peer does not have may have been pinned through another one a moment ago.</summary>
    public async ValueTask<UnpinPlan> PlanUnpinAsync(Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            return await PlanKnownUnpinAsync(cid, cancellationToken);
        }
        catch (ClusterException e) when (e.Kind == ClusterErrorKind.NotFound)
        {
            if (!await consensus.SynchronizeAsync(cancellationToken))
                throw;
            return await PlanKnownUnpinAsync(cid, cancellationToken);
        }
    }

    /// <summary>The pin of a CID, with every change that was acknowledged before; null if it is not in the pinset.</summary>
    public ValueTask<Pin?> FindAsync(Cid cid, CancellationToken cancellationToken)
    {
        var synchronizing = consensus.SynchronizeAsync(cancellationToken);
        return synchronizing is { IsCompletedSuccessfully: true, Result: false } ? new(Find(cid)) : FindAfterAsync(synchronizing, cid);
    }

    /// <summary>Returns the CID of a path; a path that is only a CID needs no request.</summary>
    public ValueTask<Cid> ResolveAsync(string path, CancellationToken cancellationToken) =>
        TryImmutable(path, out var cid) ? new(cid) : daemon.ResolveAsync(path, cancellationToken);

    private async ValueTask<Pin?> FindAfterAsync(ValueTask<bool> synchronizing, Cid cid)
    {
        await synchronizing;
        return Find(cid);
    }

    private Pin? Find(Cid cid)
    {
        if (CallerContext.Owner is not { } owner)
            return consensus.State.Find(cid);
        using var snapshot = consensus.State.CreateSnapshot();
        return snapshot.Owned.Find(owner, cid);
    }

    private ValueTask<UnpinPlan> PlanKnownUnpinAsync(Cid cid, CancellationToken cancellationToken) =>
        CallerContext.Owner is { } owner ? new(Owned.PlanUnpin(owner, cid)) : unpins.PlanAsync(cid, cancellationToken);

    private static bool TryImmutable(string path, out Cid cid)
    {
        cid = default;
        var rest = path.AsSpan();
        if (rest.StartsWith("/ipfs/", StringComparison.Ordinal) || rest.StartsWith("/ipld/", StringComparison.Ordinal))
            rest = rest[6..];
        return !rest.Contains('/') && Cid.TryParse(rest, out cid, out _);
    }
}
