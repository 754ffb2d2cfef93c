using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Counts the uploads that other peers are sending here, and refuses new ones during a drain of this peer. Their sender has not heard of
/// the drain or is an older peer, and would count this copy towards its minimum. Thread-safe.
/// </summary>
public sealed class InboundUploads(IConsensus consensus, LocalPeer self, TimeProvider timeProvider)
{
    private int _count;

    /// <summary>Whether one is open. It may not have reached the connector yet.</summary>
    public bool HasOpen => Volatile.Read(ref _count) > 0;

    /// <summary>Returns the drain of this peer; null if there is none.</summary>
    public ClusterJob? FindDrain() => consensus.State.Jobs.Find(ClusterJobType.Drain, self.Id, timeProvider.GetUtcNow());

    /// <summary>Stores an upload unless this peer is being drained.</summary>
    /// <exception cref="ClusterException">It is being drained.</exception>
    public async Task<T> ReceiveAsync<T>(Func<Task<T>> store)
    {
        // In this order, a drain that begins now either finds the upload or is found by it.
        Interlocked.Increment(ref _count);
        try
        {
            return FindDrain() is null
                ? await store()
                : throw new ClusterException(ClusterErrorKind.FailedPrecondition, "this peer is being drained, so it takes no uploads");
        }
        finally
        {
            Interlocked.Decrement(ref _count);
        }
    }
}
