using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Telemetry;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Pins and unpins within a <see cref="PinScope"/>: plans the operation, commits it, and returns when it is durable.</summary>
public sealed class PinOperations(IConsensus consensus, PinPlanner pins, UnpinPlanner unpins, IIpfsConnector daemon, LoweringPlanner lowering)
{
    private readonly QuotaGuard _quotas = new(consensus.State);

    /// <summary>The planner for users with the role <c>pin</c>.</summary>
    public OwnedPinPlanner Owned { get; } = new(consensus.State, pins);

    /// <summary>Begins a batch of users' writes that share one commit.</summary>
    public UserWriteBatch BeginBatch() => new(consensus, _quotas);

    /// <summary>Commits the operations of one user's request about a content.</summary>
    public async ValueTask WriteAsync(PinScope scope, Cid content, StateOperation[] operations, CancellationToken cancellationToken)
    {
        var batch = BeginBatch();
        batch.Add(scope, content, Tracing.CurrentContext, operations);
        await batch.CommitAsync(cancellationToken);
    }

    /// <summary>Commits one planned write, and returns the pin that its caller is shown.</summary>
    public async ValueTask<Pin> WriteAsync(PinScope scope, PlannedWrite write, CancellationToken cancellationToken)
    {
        var batch = BeginBatch();
        batch.Add(scope, write, Tracing.CurrentContext);
        await batch.CommitAsync(cancellationToken);
        return write.Pin;
    }

    /// <summary>
    /// Plans a pin, for batches and single calls alike. Completes at once, unless it lowers the number of holders: those are asked for
    /// their copies.
    /// </summary>
    /// <param name="scope">The caller.</param>
    /// <param name="requested">The pin.</param>
    /// <param name="uploadedBytes">Null for a pin by CID. For the root of an upload its bytes, or 0 if they were not counted.</param>
    /// <param name="cancellationToken">Cancels the requests to the holders.</param>
    public ValueTask<PlannedWrite> PlanPinAsync(PinScope scope, Pin requested, long? uploadedBytes, CancellationToken cancellationToken)
    {
        if (scope.Owner is { } owner)
            return new(Owned.PlanPin(owner, requested, uploadedBytes));
        var pin = pins.PlanPin(requested, isUpload: uploadedBytes is not null, out var lowered);
        if (scope.Author is { } author)
            pin = pin with { Author = author };
        return lowered is null ? new(CreatePut(pin)) : PlanLoweringAsync(pin, lowered, cancellationToken);
    }

    /// <summary>Pins by CID; gives the pin as submitted.</summary>
    public async ValueTask<Pin> PinAsync(PinScope scope, Pin requested, CancellationToken cancellationToken) =>
        await WriteAsync(scope, await PlanPinAsync(scope, requested, uploadedBytes: null, cancellationToken), cancellationToken);

    /// <summary>Unpins; gives the pin as it was.</summary>
    public async ValueTask<Pin> UnpinAsync(PinScope scope, Cid cid, CancellationToken cancellationToken) =>
        await WriteAsync(scope, await PlanUnpinAsync(scope, cid, cancellationToken), cancellationToken);

    /// <summary>Plans an unpin. What this peer does not have may have been pinned through another one a moment ago.</summary>
    public async ValueTask<PlannedWrite> PlanUnpinAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            return await PlanKnownUnpinAsync(scope, cid, cancellationToken);
        }
        catch (ClusterException e) when (e.Kind == ClusterErrorKind.NotFound)
        {
            if (!await consensus.SynchronizeAsync(cancellationToken))
                throw;
            return await PlanKnownUnpinAsync(scope, cid, cancellationToken);
        }
    }

    /// <summary>The pin of a CID, with every change that was acknowledged before; null if it is not in the pinset.</summary>
    public ValueTask<Pin?> FindAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        var synchronizing = consensus.SynchronizeAsync(cancellationToken);
        return synchronizing is { IsCompletedSuccessfully: true, Result: false }
            ? new(Find(scope, cid))
            : FindAfterAsync(synchronizing, scope, cid);
    }

    /// <summary>Returns the CID of a path; a path that is only a CID needs no request.</summary>
    public ValueTask<Cid> ResolveAsync(string path, CancellationToken cancellationToken) =>
        TryImmutable(path, out var cid) ? new(cid) : daemon.ResolveAsync(path, cancellationToken);

    private static PlannedWrite CreatePut(Pin pin) => new(pin, [StateOperation.Put(pin)]);

    private async ValueTask<PlannedWrite> PlanLoweringAsync(Pin planned, Pin stored, CancellationToken cancellationToken) =>
        CreatePut(await lowering.PlanAsync(planned, stored, cancellationToken));

    private async ValueTask<Pin?> FindAfterAsync(ValueTask<bool> synchronizing, PinScope scope, Cid cid)
    {
        await synchronizing;
        return Find(scope, cid);
    }

    private Pin? Find(PinScope scope, Cid cid)
    {
        if (scope.Owner is not { } owner)
            return consensus.State.Find(cid);
        using var snapshot = consensus.State.CreateSnapshot();
        return snapshot.Owned.Find(owner, cid);
    }

    private ValueTask<PlannedWrite> PlanKnownUnpinAsync(PinScope scope, Cid cid, CancellationToken cancellationToken) =>
        scope.Owner is { } owner ? new(Owned.PlanUnpin(owner, cid)) : unpins.PlanAsync(cid, cancellationToken);

    private static bool TryImmutable(string path, out Cid cid)
    {
        cid = default;
        var rest = path.AsSpan();
        if (rest.StartsWith("/ipfs/", StringComparison.Ordinal) || rest.StartsWith("/ipld/", StringComparison.Ordinal))
            rest = rest[6..];
        return !rest.Contains('/') && Cid.TryParse(rest, out cid, out _);
    }
}
