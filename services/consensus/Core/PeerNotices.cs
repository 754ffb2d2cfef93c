using Cluster.Contracts.V1;
using Cluster.Hosting.Clocks;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using static System.FormattableString;

namespace Cluster.Consensus;

/// <summary>The changes on this machine that the peer lives with, but reports in <c>health</c> and <c>doctor</c>. Thread-safe.</summary>
public sealed class PeerNotices(ClockGuard guard, TimeProvider timeProvider)
{
    private static readonly TimeSpan ProblemTtl = TimeSpan.FromHours(1);
    private static readonly TimeSpan NoteTtl = TimeSpan.FromDays(7);

    /// <summary>A machine that was off or asleep for a night or a weekend sees a jump ahead too, and that should raise no alarm.</summary>
    private static readonly TimeSpan MaxOrdinaryPause = TimeSpan.FromDays(3);

    /// <summary>The record of an IPFS daemon that the operator runs.</summary>
    public IpfsDaemonEntry? IpfsDaemon { get; set; }

    /// <summary>A jump of the clock that is in doubt; null if there is none.</summary>
    public Finding? ClockJump => DescribeClock(guard.Read());

    /// <summary>A recent change of the IPFS daemon's identity. It may be intended, so it becomes a note after an hour.</summary>
    public Finding? IpfsReplacement =>
        IpfsDaemon is { ChangedAt: { } at } entry && (timeProvider.GetUtcNow() - at).Duration() is var age && age < NoteTtl
            ? Findings.Create(
                "stores",
                $"The IPFS daemon has another identity ({entry.Id} instead of {entry.PreviousId}), so its repository is probably another "
                + "one. The peer goes on, and fetches the copies that it lacks.",
                "If you have not replaced the repository, check that its disk is mounted. Uploads since the change are in the present one.",
                isNote: age >= ProblemTtl)
            : null;

    public static Finding? DescribeClock(ClockRecord record)
    {
        if (record.Jump == TimeSpan.Zero)
            return null;
        var description = record.Jump > TimeSpan.Zero
            ? $"The clock has jumped ahead by {Format(record.Jump)}, or the peer has not run for that long. What would expire because of "
                + $"this is held back for another {Format(ClockRecord.JumpTtl - record.Age)}."
            : $"The clock has jumped back by {Format(-record.Jump)}, so everything expires that much later.";
        var cure = Invariant($"It shows {record.Time.UtcDateTime:yyyy-MM-dd HH:mm} UTC. Set it if that is wrong, and otherwise run ")
            + "\"ipfs-cluster-service confirm-clock\" on that machine.";
        return Findings.Create("clocks", description, cure, isNote: record.Jump > TimeSpan.Zero && record.Jump <= MaxOrdinaryPause);
    }

    private static string Format(TimeSpan span) =>
        span.TotalDays >= 2 ? Invariant($"{span.TotalDays:F0} days")
        : span.TotalHours >= 2 ? Invariant($"{span.TotalHours:F0} hours")
        : Invariant($"{Math.Ceiling(span.TotalMinutes)} min");
}
