using Cluster.Hosting.Stores;

namespace Cluster.Supervision;

/// <summary>The rules by which flatfs spreads blocks over directories. A store that has blocks cannot change its rule.</summary>
internal static class FlatSharding
{
    /// <summary>Kubo's default, with 1,024 directories.</summary>
    public const string Default = "/repo/flatfs/shard/v1/next-to-last/2";

    /// <summary>Kubo advises these 32,768 directories for millions of blocks. On ext4 they take at least 128 MiB.</summary>
    private const string Wide = "/repo/flatfs/shard/v1/next-to-last/3";

    /// <summary>A disk that is sold as a terabyte has somewhat less once it is partitioned and formatted.</summary>
    private const long LargeDiskBytes = 900_000_000_000;

    /// <summary>Returns the rule for a new store on a disk of this size.</summary>
    public static string Choose(long diskBytes) => diskBytes >= LargeDiskBytes ? Wide : Default;

    /// <summary>Returns the rule of an existing store; null if it names none that is valid.</summary>
    public static string? Read(string folder) =>
        BlockFolder.TryOpen(folder) is null ? null : File.ReadAllText(Path.Combine(folder, "SHARDING")).Trim();
}
