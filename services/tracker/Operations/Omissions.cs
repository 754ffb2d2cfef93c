namespace Cluster.Tracker.Operations;

/// <summary>The index's summary of the pins of other peers, for which it has no rows.</summary>
/// <param name="HasAny">Whether there ever was one. Otherwise the rows are the whole pinset.</param>
/// <param name="UncheckedFrom">Number of the first change whose CID may be in the IPFS daemon unnoticed; null if there is none.</param>
public readonly record struct Omissions(bool HasAny, ulong? UncheckedFrom);
