namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The two limits of an IPFS daemon's disk, in bytes.</summary>
/// <param name="StorageMax">The limit in its configuration, which it does not enforce.</param>
/// <param name="Capacity">The size at which writes fail.</param>
internal sealed record SimDiskSize(long StorageMax, long Capacity)
{
    /// <summary>Room for all contents, so that no disk fills, but little enough for a rebalance to have work.</summary>
    public static SimDiskSize Ample { get; } = new(30L * Content.BlockBytes, long.MaxValue);

    /// <summary>Room for all contents of a run with small disks, whose files are larger.</summary>
    public static SimDiskSize Enlarged { get; } = new(120L * Content.BlockBytes, long.MaxValue);

    /// <summary>Chooses a disk for three to five files. One in six is smaller than its configuration says.</summary>
    public static SimDiskSize ChooseSmall(Random random)
    {
        var storageMax = (long)random.Next(14, 24) * Content.BlockBytes;
        return new(storageMax, random.OneIn(6) ? storageMax * 4 / 5 : storageMax * 2);
    }
}
