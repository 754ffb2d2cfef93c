using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The only way of users' writes into the pinset, from every API. A rule for all of them belongs in <c>Add</c>, where an exception
/// rejects one write and leaves the others of the batch alone. Created by <see cref="PinOperations.BeginBatch"/>. Not thread-safe.
/// </summary>
public sealed class UserWriteBatch
{
    private readonly IConsensus _consensus;
    private readonly List<StateOperation> _operations = [];
    private readonly QuotaGuard _quotas;
    private List<QuotaCharge>? _charges;
    private bool _hasHolds;

    internal UserWriteBatch(IConsensus consensus, QuotaGuard quotas) => (_consensus, _quotas) = (consensus, quotas);

    /// <summary>Adds a planned pin or unpin. If it is charged to a quota, the batch must then be committed.</summary>
    /// <param name="scope">The caller, who becomes the author.</param>
    /// <param name="write">The plan.</param>
    /// <param name="traceContext">Context of the request's span; null or empty if it is not traced.</param>
    /// <exception cref="ClusterException">The caller may not write this, or it does not fit the quota.</exception>
    public void Add(PinScope scope, in PlannedWrite write, string? traceContext)
    {
        if (write.Charge is not { } charge)
        {
            Add(scope, write.Pin.Cid, traceContext, write.Operations);
            return;
        }

        ThrowIfRemovingUnasked(scope, write.Operations);
        ThrowIfDenied(write.Pin.Cid, write.Operations);
        _quotas.Reserve(charge);
        (_charges ??= []).Add(charge);
        Stage(write.Pin.Cid, traceContext, write.Operations, scope.Author ?? charge.User.Name);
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
        Stage(content, traceContext, operations, scope.Author);
    }

    /// <summary>Commits all writes as one, and completes when they are durable. The batch must not be used afterwards.</summary>
    /// <returns>The sequence number of the pinset's last change.</returns>
    public ValueTask<ulong> CommitAsync(CancellationToken cancellationToken) =>
        _hasHolds ? CommitToEndAsync() : _consensus.CommitAsync(_operations, cancellationToken);

    /// <summary>Frees the quota of a batch that will not be committed. It does nothing after a commit.</summary>
    public void Discard()
    {
        if (_charges is { } charges)
            _quotas.Release(charges);
        _charges = null;
    }

    private static bool OnlyRemovesRequests(ReadOnlySpan<StateOperation> operations)
    {
        foreach (var (kind, cid, _) in operations)
        {
            if (kind != StateOperationKind.Settle && !(kind == StateOperationKind.Unpin && PinningRequestId.IsEntry(cid.Bytes)))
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
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, ErrorCause.ServedBySite, text);
        }
    }

    /// <summary>Rejects a new claim on denied content. An administrator may still change its pin, and every user may unpin.</summary>
    private void ThrowIfDenied(Cid content, ReadOnlySpan<StateOperation> operations)
    {
        if (_consensus.State.Sites.Current.FindDenial(content) is null)
            return;
        foreach (var (kind, cid, _) in operations)
        {
            if (cid == content && (kind == StateOperationKind.Hold || (kind == StateOperationKind.Pin && !_consensus.State.Contains(cid))))
            {
                var text = $"{Denials.Forbidden}an administrator has denied the CID {cid}";
                throw new ClusterException(ClusterErrorKind.Denied, ErrorCause.CidDenied, text);
            }
        }
    }

    private void Stage(Cid content, string? traceContext, ReadOnlySpan<StateOperation> operations, string? author)
    {
        ChangeTraces.Set(content, traceContext);
        foreach (var operation in operations)
        {
            _hasHolds |= operation.Kind == StateOperationKind.Hold;
            var name = author ?? string.Empty;
            _operations.Add(operation.Pin is not { } pin ? operation with { Remover = author }
                : pin.Author != name ? operation with { Pin = pin with { Author = name } }
                : operation);
        }
    }

    // A commit goes on when its caller has left, so its reservations must last too. Each mode has its own timeout.
    private async ValueTask<ulong> CommitToEndAsync()
    {
        try
        {
            if (!await _consensus.SupportsAsync(StateOperationKind.Hold, CancellationToken.None))
                await ReplaceHoldsAsync();
            return await _consensus.CommitAsync(_operations, CancellationToken.None);
        }
        finally
        {
            Discard();
        }
    }

    // Beside an older Raft member only plain pins can be written. Reading just before them leaves a race of one commit.
    private async Task ReplaceHoldsAsync()
    {
        await _consensus.SynchronizeAsync(CancellationToken.None);
        var written = new Dictionary<Cid, Model.Pin?>();
        for (var i = 0; i < _operations.Count; i++)
        {
            var (kind, cid, pin) = _operations[i];
            if (kind == StateOperationKind.Hold)
                _operations[i] = StateOperation.Put(HoldRule.Merge(written.GetValueOrDefault(cid, _consensus.State.Find(cid)), pin!));
            if (kind != StateOperationKind.Settle)
                written[cid] = _operations[i].Pin;
        }
    }
}
