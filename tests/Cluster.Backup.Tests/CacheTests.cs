namespace Cluster.Backup.Tests;

public sealed class CacheTests
{
    [Fact]
    public void A_scratch_file_returns_small_and_large_writes_in_their_order()
    {
        using var location = new TestLocation();
        using var file = new ScratchFile(location.Folder);
        int[] lengths = [1, 65_535, 1, 200_000, 0, 65_536, 7];
        var (written, read) = (new byte[lengths.Sum()], new byte[lengths.Sum()]);
        new Random(1).NextBytes(written);

        foreach (var length in lengths)
            file.Append(written.AsSpan((int)file.Length, length));

        Assert.Equal(written.Length, file.Read(read, 0));
        Assert.Equal(written, read);
    }

    [MountFact]
    public void A_full_disk_is_blamed_on_the_cache_for_scratch_files_and_for_copies()
    {
        using var disk = SmallDisk.Mount(4096);
        using var location = new TestLocation(isRemote: true);
        using var file = new ScratchFile(disk.Folder);
        var (copies, bytes) = (new FileCache(location.Store, disk.Folder), new byte[100_000]);

        Assert.True(Assert.Throws<CacheException>(() => file.Append(bytes)).IsFull);
        Assert.True(Assert.Throws<CacheException>(() => copies.Keep("index/a", bytes)).IsFull);
    }
}
