using System.Runtime.InteropServices;

namespace Cluster.Ctl.Mirroring;

/// <summary>A time of a file, which is finer than a <see cref="DateTime"/> and has no limits. It has the layout of a timespec.</summary>
/// <param name="Seconds">The seconds since 1970.</param>
/// <param name="Nanoseconds">The fraction of the second.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct FileTime(long Seconds, uint Nanoseconds)
{
    public static FileTime FromDate(DateTimeOffset date) =>
        new(date.ToUnixTimeSeconds(), (uint)(date.UtcTicks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick));

    /// <summary>Returns the seconds by which this time follows another.</summary>
    public double GetSecondsSince(FileTime other) => (double)Seconds - other.Seconds + (((double)Nanoseconds - other.Nanoseconds) / 1e9);
}
