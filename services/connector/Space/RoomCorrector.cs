namespace Cluster.Connector.Space;

/// <summary>Corrects the two figures from which the room is computed: Kubo's count of its bytes, and the free space. Thread-safe.</summary>
internal sealed class RoomCorrector(TimeProvider timeProvider)
{
    /// <summary>Btrfs shows freed space at its next commit, which comes within 30 seconds by default.</summary>
    private static readonly TimeSpan MaxLateness = TimeSpan.FromSeconds(75);

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly List<(long At, long Size, long Free)> _samples = [];

    /// <summary>Returns whether Kubo's count has gone below zero, as after deleting blocks that were copied into its directory.</summary>
    public static bool HasWrapped(ulong size) => size > long.MaxValue;

    /// <summary>Returns Kubo's count as if Kubo had written and deleted the files that the peer has. It may wrap.</summary>
    public static ulong Correct(ulong size, long correction) => unchecked(size + (ulong)correction);

    /// <summary>Returns the space of a disk, including the bytes that Kubo has deleted lately and the disk does not show yet.</summary>
    public DiskSpace AddLateSpace(DiskSpace disk, ulong repoSize)
    {
        var (size, free) = (long.CreateSaturating(repoSize), long.CreateSaturating(disk.FreeBytes));
        lock (_lock)
        {
            _samples.RemoveAll(sample => timeProvider.GetElapsedTime(sample.At) >= MaxLateness);
            if (_samples.Count == 0 || timeProvider.GetElapsedTime(_samples[^1].At) >= SampleInterval)
                _samples.Add((timeProvider.GetTimestamp(), size, free));
            var late = _samples.Max(sample => sample.Size - size - Math.Max(0, free - sample.Free));

            // A snapshot can keep the deleted blocks for good, so half of the reserve must really be there.
            return late > 0 && disk.FreeBytes >= disk.Reserve / 2 ? disk with { FreeBytes = disk.FreeBytes + (ulong)late } : disk;
        }
    }
}
