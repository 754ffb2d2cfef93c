namespace Cluster.Pinset.RaftStore;

/// <summary>Position of the state in the Raft log.</summary>
/// <param name="Applied">Index of the last entry whose changes are in the state.</param>
/// <param name="LogStart">Entries up to this index are no longer in the log. Never greater than what is applied durably.</param>
/// <param name="LogStartTerm">Term of that entry.</param>
public readonly record struct RaftPosition(long Applied, long LogStart, long LogStartTerm);

/// <summary>The last write of a peer, by which a repeated one is recognized.</summary>
/// <param name="Session">Chosen by the peer at each start.</param>
/// <param name="Number">Grows with each write of the session.</param>
public readonly record struct RaftWriteId(ulong Session, ulong Number);
