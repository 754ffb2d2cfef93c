using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Storage;

namespace Cluster.Consensus.Tests;

/// <summary>Writes operations directly to the state, for a cluster of one peer.</summary>
/// <param name="store">The state.</param>
/// <param name="committed">Receives durable operations, after they are acknowledged.</param>
internal sealed class PinStoreWriter(PinStore store, Action<IReadOnlyList<StateOperation>>? committed = null) : IGroupCommitWriter
{
    private readonly List<IReadOnlyList<StateOperation>> _written = [];

    public ulong Sequence => store.Totals.Sequence;

    public ulong Write(IReadOnlyList<CommitRequest> requests)
    {
        using var transaction = store.Begin();
        foreach (var request in requests)
        {
            for (var i = 0; i < request.Operations.Count; i++)
                RaftStateMachine.Apply(transaction, request.Operations[i]);
        }

        var sequence = transaction.Commit(Durability.Synced);
        _written.AddRange(requests.Select(request => request.Operations));
        return sequence;
    }

    public void OnCommitted()
    {
        // All that was written since the last time: after a failure the requests of a batch are written one by one.
        if (committed is not null)
        {
            foreach (var operations in _written)
                committed(operations);
        }

        _written.Clear();
    }
}
