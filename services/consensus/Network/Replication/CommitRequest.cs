using Cluster.Storage;

namespace Cluster.Consensus.Replication;

/// <summary>Operations of one caller.</summary>
internal sealed class CommitRequest(IReadOnlyList<StateOperation> operations, IReadOnlyList<ReadOnlyMemory<byte>>? values)
{
    private readonly TaskCompletionSource<ulong> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The operations, in order.</summary>
    internal IReadOnlyList<StateOperation> Operations { get; } = operations;

    /// <summary>Values prepared on the caller's thread for each operation, if the writer needs that.</summary>
    internal IReadOnlyList<ReadOnlyMemory<byte>>? Values { get; } = values;

    /// <summary>Completes with the number of the state's last change when the operations are durable.</summary>
    internal Task<ulong> Result => _completion.Task;

    /// <summary>Reports that the operations are durable.</summary>
    internal void Complete(ulong sequence) => _completion.TrySetResult(sequence);

    /// <summary>Reports that the operations could not be written.</summary>
    internal void Fail(Exception error) => _completion.TrySetException(
        error is StorageException ? new ClusterException(ClusterErrorKind.Internal, $"could not write the change: {error.Message}", error) : error);
}
