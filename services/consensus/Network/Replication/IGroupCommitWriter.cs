namespace Cluster.Consensus.Replication;

/// <summary>Writes the batches of a <see cref="GroupCommit"/>, always on its thread.</summary>
internal interface IGroupCommitWriter
{
    /// <summary>Number of the state's last change.</summary>
    ulong Sequence { get; }

    /// <summary>
    /// Writes requests durably as one, in order, and with them whatever else waits here; gives the number of the state's last change.
    /// Called without requests after <see cref="GroupCommit.RequestCommit"/>. When it throws, nothing was written.
    /// </summary>
    ulong Write(IReadOnlyList<CommitRequest> requests);

    /// <summary>Called after a write, when its operations are acknowledged.</summary>
    void OnCommitted();
}
