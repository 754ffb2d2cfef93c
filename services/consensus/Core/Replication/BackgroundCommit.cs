namespace Cluster.Consensus.Replication;

/// <summary>Commits writes that no user has asked for through the removal gate, for code that cannot reference the features.</summary>
public delegate Task BackgroundCommit(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken);
