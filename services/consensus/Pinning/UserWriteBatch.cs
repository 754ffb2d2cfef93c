using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The only way of users' writes into the pinset, from every API. A rule for all of them belongs in <see cref="Add"/>, where an exception
/// rejects one write and leaves the others of the batch alone. Created by <see cref="PinOperations.BeginBatch"/>. Not thread-safe.
/// </summary>
public sealed class UserWriteBatch
{
    private readonly IConsensus _consensus;
    private readonly List<StateOperation> _operations = [];
    private readonly QuotaGuard _quotas;
    private List<OwnedWrite>? _owned;

    internal UserWriteBatch(IConsensus consensus, QuotaGuard quotas) => (_consensus, _quotas) = (consensus, quotas);

    /// <summary>Adds the planned operations of one request, with the caller as their author.</summary>
    /// <param name="content">The CID that the request is about.</param>
    /// <param name="traceContext">Context of the request's span; null or empty if it is not traced.</param>
    /// <param name="operations">The operations, in order.</param>
    public void Add(Cid content, string? traceContext, params ReadOnlySpan<StateOperation> operations)
    {
        if (CallerContext.Current is { Role: Contracts.V1.Role.Pin or Contracts.V1.Role.Read } && !OnlyRemovesRequests(operations))
            throw new ClusterException(ClusterErrorKind.Denied, $"{Denials.Forbidden}only administrators write the pinset directly");
        Stage(content, traceContext, operations, CallerContext.Current?.User);
    }

    /// <summary>Adds a pin of a user with the role <c>pin</c>, if it fits the quota. The batch must then be committed.</summary>
    public void AddOwned(OwnedWrite write, string? traceContext)
    {
        _quotas.Reserve(write);
        (_owned ??= []).Add(write);
        Stage(write.Pin.Cid, traceContext, write.Operations, write.User.Name);
    }

    /// <summary>Commits all writes as one, and completes when they are durable. The batch must not be used afterwards.</summary>
    /// <returns>The sequence number of the pinset's last change.</returns>
    public ValueTask<ulong> CommitAsync(CancellationToken cancellationToken) =>
        _owned is null ? _consensus.CommitAsync(_operations, cancellationToken) : CommitToEndAsync(_owned);

    private static bool OnlyRemovesRequests(ReadOnlySpan<StateOperation> operations)
    {
        foreach (var (kind, cid, _) in operations)
        {
            if (kind != StateOperationKind.Settle && !(kind == StateOperationKind.Unpin && PinningRequestId.IsEntry(cid.Bytes)))
                return false;
        }

        return true;
    }

    private void Stage(Cid content, string? traceContext, ReadOnlySpan<StateOperation> operations, string? author)
    {
        ChangeTraces.Set(content, traceContext);
        foreach (var operation in operations)
        {
            var name = author ?? string.Empty;
            _operations.Add(operation.Pin is not { } pin ? operation with { Remover = author }
                : pin.Author != name ? operation with { Pin = pin with { Author = name } }
                : operation);
        }
    }

    // A commit goes on when its caller has left, so its reservations must last too. Each mode has its own timeout.
    private async ValueTask<ulong> CommitToEndAsync(List<OwnedWrite> owned)
    {
        try
        {
            if (!await _consensus.SupportsAsync(StateOperationKind.Hold, CancellationToken.None))
                await ReplaceHoldsAsync();
            return await _consensus.CommitAsync(_operations, CancellationToken.None);
        }
        finally
        {
            _quotas.Release(owned);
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
