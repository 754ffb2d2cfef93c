namespace Cluster.Migration.Lsm;

/// <summary>Deletes all older entries from <paramref name="Start"/> (included) to <paramref name="End"/> (excluded).</summary>
internal sealed record RangeDeletion(byte[] Start, byte[] End, ulong Sequence);
