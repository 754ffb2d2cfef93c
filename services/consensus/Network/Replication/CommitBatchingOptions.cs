namespace Cluster.Consensus.Replication;

/// <summary>Reasons for committing a batch.</summary>
internal enum BatchCommitReason
{
    /// <summary>The batch was full.</summary>
    Size,

    /// <summary>No more items were waiting. v1.1.6 waits for more, until the maximum age.</summary>
    Age,

    /// <summary>The peer stops.</summary>
    Shutdown,
}

/// <summary>Bounds the batches of pending operations.</summary>
/// <param name="MaxItems">Maximum number of operations in a batch. A single request is not divided.</param>
/// <param name="Committed">Receives the reason of a commit and its number of operations.</param>
internal sealed record CommitBatchingOptions(int MaxItems, Action<BatchCommitReason, int> Committed);

/// <summary>Limit of pending operations, and the errors for further ones.</summary>
/// <param name="Operations">Maximum number of pending operations.</param>
/// <param name="Refusal">Error beyond the limit.</param>
/// <param name="Closed">Error during shutdown.</param>
internal sealed record CommitQueueOptions(int Operations, string Refusal, string Closed)
{
    /// <summary>The bound that holds unless another one is configured.</summary>
    internal static CommitQueueOptions Default { get; } = new(
        100_000, "more than 100000 operations are waiting to be committed. Try again later", "shutting down. Pin could not be committed");
}
