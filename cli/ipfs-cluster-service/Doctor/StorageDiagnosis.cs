using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using static System.FormattableString;

namespace Cluster.Service.Doctor;

/// <summary>Judges <c>StorageMax</c>, from which the cluster computes the room of a peer.</summary>
internal static class StorageDiagnosis
{
    private const ulong KuboDefault = 10_000_000_000;

    /// <summary>Returns a finding, or null. The free bytes and the repository are known only for the peer's own Kubo.</summary>
    public static Finding? Check(ulong used, ulong max, long? freeBytes, string? repository = null)
    {
        var capacity = used + (ulong?)freeBytes;
        var size = capacity is { } known ? Format(known - ((known - used) / 5)) : "SIZE";
        var cure = IpfsCures.Configure($"Datastore.StorageMax {size}", repository);
        if (max > capacity)
            return Findings.Create("storage", $"StorageMax is {Format(max)}, but the disk holds only {Format(capacity.Value)}", cure);
        if (used >= max / 10 * 9)
        {
            return Findings.Create(
                "storage",
                $"the IPFS daemon uses {Format(used)} of its StorageMax of {Format(max)}; a full one gets no new pins",
                "free space with \"ipfs-cluster-ctl ipfs gc\" (replicas.gc_interval does so by itself), add a peer, or " + cure);
        }

        return max == KuboDefault && capacity is null or > 2 * KuboDefault
            ? Findings.Create("storage", "StorageMax is Kubo's default: the peer takes 10GB, whatever its disk holds", cure)
            : null;
    }

    /// <summary>Describes a disk that leaves less room than <c>StorageMax</c>. It is a note until the room is short.</summary>
    public static Finding CheckDisk(ulong used, ulong max) => Findings.Create(
        "storage",
        $"the disk of the IPFS daemon has space for only {Format(max - Math.Min(max, used))} more, whatever its StorageMax allows",
        "check its bytes with \"df\" and its inodes with \"df -i\", then free space, enlarge the disk or add a peer",
        isNote: used < max / 10 * 9);

    /// <summary>Says which work uses the files of the blocks, and why the rest goes through the API of the IPFS daemon.</summary>
    public static string DescribeBlockAccess(DescribeBlockAccessResponse access)
    {
        (string Work, string Obstacle)[] works =
            [("hashed", access.HashingObstacle), ("read", access.ReadingObstacle), ("written", access.WritingObstacle)];
        var parts = works.GroupBy(static each => each.Obstacle, static each => each.Work).Select(static group =>
            (group.Count() > 1 ? $"{string.Join(", ", group.SkipLast(1))} and {group.Last()}" : group.First())
            + (group.Key.Length == 0 ? " in their files" : $" through the API of the IPFS daemon, because {group.Key}"));
        return $"Blocks are {string.Join("; they are ", parts)}.";
    }

    private static string Format(ulong bytes) =>
        bytes >= KuboDefault ? Invariant($"{bytes / 1_000_000_000}GB") : Invariant($"{bytes / 1_000_000}MB");
}
