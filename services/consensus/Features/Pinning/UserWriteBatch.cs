using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model.PinningService;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The only way of users' writes into the pinset, from every API. A rule for all of them belongs in <c>Add</c>, where an exception
/// rejects one write and leaves the others of the batch alone. Created by <see cref="PinOperations.BeginBatch"/>. Not thread-safe.
/// </summary>
public sealed class UserWriteBatch
{
    private const int MaxPlacementAttempts = 3;

    private readonly IConsensus _consensus;
    private readonly List<StateOperation> _operations = [];
    private readonly QuotaGuard _quotas;
    private readonly IUploadPlacement _placement;
    private readonly PinPlanner _planner;
    private List<(Cid Content, IReadOnlyList<PeerId> Receivers)>? _uploads;
    private List<QuotaCharge>? _charges;
    private List<Func<CancellationToken, Task>>? _laterSteps;
    private bool _hasStrengthenings;

    internal UserWriteBatch(IConsensus consensus, QuotaGuard quotas, IUploadPlacement placement, PinPlanner planner)
    {
        _consensus = consensus;
        _quotas = quotas;
        _placement = placement;
        _planner = planner;
    }

    /// <summary>Adds a planned pin or unpin. If it is charged to a quota, the batch must then be committed.</summary>
    /// <param name="scope">The caller, who becomes the author.</param>
    /// <param name="write">The plan.</param>
    /// <param name="traceContext">Context of the request's span; null or empty if it is not traced.</param>
    /// <exception cref="ClusterException">The caller may not write this, or it does not fit the quota.</exception>
    public void Add(PinScope scope, in PlannedWrite write, string? traceContext)
    {
        if (write.Charge is { } charge)
        {
            ThrowIfRemovingUnasked(scope, write.Operations);
            ThrowIfDenied(write.Pin.Cid, write.Operations);
            _quotas.Reserve(charge);
            (_charges ??= []).Add(charge);
            Stage(write.Pin.Cid, traceContext, write.Operations, scope.Author ?? charge.User.Name, scope.KeyId);
        }
        else
        {
            Add(scope, write.Pin.Cid, traceContext, write.Operations);
        }

        if (write.Receivers is { } receivers)
            (_uploads ??= []).Add((write.Pin.Cid, receivers));
        if (write.AfterCommit is { } step)
            (_laterSteps ??= []).Add(step);
    }

    /// <summary>Adds the operations of one request about a content, in order, with the caller as their author.</summary>
    /// <exception cref="ClusterException">The caller may not write this.</exception>
    public void Add(PinScope scope, Cid content, string? traceContext, params ReadOnlySpan<StateOperation> operations)
    {
        if (!scope.MayWritePinset && !OnlyRemovesRequests(operations))
            throw new ClusterException(ClusterErrorKind.Denied, $"{Denials.Forbidden}only administrators write the pinset directly");
        ThrowIfRemovingUnasked(scope, operations);
        ThrowIfDenied(content, operations);
        ThrowIfServed(scope, content, operations);
        Stage(content, traceContext, operations, scope.Author, scope.KeyId);
    }

    /// <summary>Adds results of <see cref="Pinset.Claims.LabelRule"/>, which keep their own authors.</summary>
    public void AddLabels(IEnumerable<Model.Pin> pins) => _operations.AddRange(pins.Select(StateOperation.Relabel));

    /// <summary>Commits all writes as one, and completes when they are durable. The batch must not be used afterwards.</summary>
    /// <returns>The sequence number of the pinset's last change.</returns>
    public ValueTask<ulong> CommitAsync(CancellationToken cancellationToken)
    {
        var committing = _hasStrengthenings ? CommitToEndAsync() : CommitWithLabelsAsync(cancellationToken);
        return _laterSteps is null ? committing : RunAfterAsync(committing, _laterSteps, cancellationToken);
    }

    /// <summary>Frees the quota of a batch that will not be committed. It does nothing after a commit.</summary>
    public void Discard()
    {
        if (_charges is { } charges)
            _quotas.Release(charges);
        _charges = null;
    }

    private static async ValueTask<ulong> RunAfterAsync(
        ValueTask<ulong> committing, List<Func<CancellationToken, Task>> steps, CancellationToken cancellationToken)
    {
        var sequence = await committing;
        foreach (var step in steps)
            await step(cancellationToken);
        return sequence;
    }

    private static bool OnlyRemovesRequests(ReadOnlySpan<StateOperation> operations)
    {
        foreach (var (kind, cid, _) in operations)
        {
            if (kind != StateOperationKind.Review && !(kind == StateOperationKind.Unpin && PinningRequestId.IsEntry(cid.Bytes)))
                return false;
        }

        return true;
    }

    private void ThrowIfRemovingUnasked(PinScope scope, ReadOnlySpan<StateOperation> operations)
    {
        foreach (var operation in scope.IsBackground ? operations : [])
        {
            if (RemovalRule.TakesAway(operation, _consensus.State))
                throw new InvalidOperationException($"background work can take {operation.Cid} away only through the removal gate");
        }
    }

    /// <summary>Rejects the unpin of content that a site serves. In a list of pins it can look like a leftover.</summary>
    private void ThrowIfServed(PinScope scope, Cid content, ReadOnlySpan<StateOperation> operations)
    {
        var catalog = _consensus.State.Sites.Current;
        foreach (var (kind, cid, _) in scope.IsForced || catalog.Sites.Count == 0 ? [] : operations)
        {
            if (kind != StateOperationKind.Unpin || cid != content || catalog.ListServing(cid).FirstOrDefault() is not { } site)
                continue;
            var older = catalog.GetVersions(site.Id).FirstOrDefault(version => version.IsLive && version.Cid != content);
            var effect = older is null ? "go offline" : $"fall back to its version {older.Number}";
            var text = $"this is the live content of the site {site.Name}, which would {effect}. To unpin it all the same, "
                + "use 'pin rm --force', or force=true in the API";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, text).WithCause(ErrorCause.ServedBySite, ("site", site.Name));
        }
    }

    /// <summary>Rejects a new claim on denied content. An administrator may still change its pin, and every user may unpin.</summary>
    private void ThrowIfDenied(Cid content, ReadOnlySpan<StateOperation> operations)
    {
        if (_consensus.State.Sites.Current.FindDenial(content) is null)
            return;
        foreach (var (kind, cid, _) in operations)
        {
            if (cid != content)
                continue;
            if (kind == StateOperationKind.Strengthen || (kind == StateOperationKind.Pin && !_consensus.State.Contains(cid)))
            {
                var text = $"{Denials.Forbidden}an administrator has denied the CID {cid}";
                throw new ClusterException(ClusterErrorKind.Denied, ErrorCause.CidDenied, text);
            }
        }
    }

    private void Stage(Cid content, string? traceContext, ReadOnlySpan<StateOperation> operations, string? author, string? keyId)
    {
        ChangeTraces.Set(content, traceContext);
        foreach (var operation in operations)
        {
            _hasStrengthenings |= operation.Kind == StateOperationKind.Strengthen;
            var name = author ?? string.Empty;

            // A strengthening drops no holder.
            var pin = operation.Kind == StateOperationKind.Pin ? _planner.KeepHolders(operation.Pin!) : operation.Pin;
            _operations.Add(pin is null
                ? operation with { Remover = author, KeyId = keyId }
                : operation with { Pin = pin.Author == name ? pin : pin with { Author = name }, KeyId = keyId });
        }
    }

    private async ValueTask<ulong> CommitWithLabelsAsync(CancellationToken cancellationToken) =>
        await _consensus.CommitAsync(await LabelPlanner.AppendAsync(_consensus, _operations, cancellationToken), cancellationToken);

    // A commit goes on when its caller has left, so its reservations must last too. Each mode has its own timeout.
    private async ValueTask<ulong> CommitToEndAsync()
    {
        try
        {
            if (!await _consensus.SupportsAsync(StateOperationKind.Strengthen, CancellationToken.None))
                await ReplaceStrengtheningsAsync();
            var sequence = await CommitWithLabelsAsync(CancellationToken.None);
            return _uploads is null ? sequence : await PlaceUploadsAsync(sequence);
        }
        finally
        {
            Discard();
        }
    }

    /// <summary>
    /// Names the surplus holders of uploaded contents as leaving. It also adds the receivers that a strengthening has not added, because
    /// another write of the same content came between its plan and its commit. It drops no holder.
    /// </summary>
    private async ValueTask<ulong> PlaceUploadsAsync(ulong sequence)
    {
        for (var attempt = 0; attempt < MaxPlacementAttempts && PlanPlacements() is [_, ..] operations; attempt++)
        {
            if (!await _consensus.SupportsAsync(StateOperationKind.Reallocate, CancellationToken.None))
                break;
            sequence = await _consensus.CommitAsync(operations, CancellationToken.None);
            await _consensus.SynchronizeAsync(CancellationToken.None);
        }

        return sequence;
    }

    private List<StateOperation> PlanPlacements()
    {
        var operations = new List<StateOperation>();
        foreach (var uploads in _uploads!.GroupBy(static upload => upload.Content))
        {
            if (_consensus.State.Find(uploads.Key) is not { Allocations: { } holders } pin)
                continue;
            var placed = _placement.Include(pin, pin, [.. uploads.SelectMany(static upload => upload.Receivers)]);
            if (placed.Allocations!.Count > holders.Count || placed.LeavingPeers.Except(pin.LeavingPeers).Any())
                operations.Add(StateOperation.Reallocate(AllocationChange.Create(pin, placed)));
        }

        return operations;
    }

    // Beside an older Raft member only plain pins can be written. Reading just before them leaves a race of one commit.
    private async Task ReplaceStrengtheningsAsync()
    {
        await _consensus.SynchronizeAsync(CancellationToken.None);
        var written = new Dictionary<Cid, Model.Pin?>();
        for (var i = 0; i < _operations.Count; i++)
        {
            var (kind, cid, pin) = _operations[i];
            if (kind == StateOperationKind.Strengthen)
            {
                var present = written.GetValueOrDefault(cid, _consensus.State.Find(cid));
                _operations[i] = StateOperation.Put(StrengtheningRule.Merge(present, pin!));
            }

            if (kind != StateOperationKind.Review)
                written[cid] = _operations[i].Pin;
        }
    }
}
