namespace Cluster.Consensus.Jobs;

/// <summary>The state of a job between two steps. The default is that of a new job.</summary>
/// <param name="Cursor">The position after which the next step continues; empty before the first step and after the last.</param>
/// <param name="Examined">Number of pins looked at.</param>
/// <param name="Changed">Number of pins written.</param>
/// <param name="Failed">Number of pins that were left as they are because of an error.</param>
public readonly record struct JobProgress(ReadOnlyMemory<byte> Cursor, long Examined, long Changed, long Failed);
