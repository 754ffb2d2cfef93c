using Cluster.Consensus.Replication;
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

    internal UserWriteBatch(IConsensus consensus) => _consensus = consensus;

    /// <summary>Adds the planned operations of one request.</summary>
    /// <param name="content">The CID that the request is about.</param>
    /// <param name="traceContext">Context of the request's span; null or empty if it is not traced.</param>
    /// <param name="operations">The operations, in order.</param>
    public void Add(Cid content, string? traceContext, params ReadOnlySpan<StateOperation> operations)
    {
        ChangeTraces.Set(content, traceContext);
        _operations.AddRange(operations);
    }

    /// <summary>Commits all writes as one, and completes when they are durable. The batch must not be used afterwards.</summary>
    /// <returns>The sequence number of the pinset's last change.</returns>
    public ValueTask<ulong> CommitAsync(CancellationToken cancellationToken) => _consensus.CommitAsync(_operations, cancellationToken);
}
