using System.Diagnostics;
using Cluster.Testing;

namespace Cluster.Storage.Tests;

/// <summary>A database on a device of a few megabytes, which fills up and gets room again.</summary>
public sealed class FullDiskTests(ITestOutputHelper output)
{
    private static readonly DatabaseOptions Options = new() { Format = new FormatVersion("test", 1), WriteBufferBytes = 256 << 10 };

    [MountFact]
    public async Task A_full_disk_rejects_writes_at_once_and_accepts_them_again_when_there_is_room()
    {
        using var disk = SmallDisk.Mount(16 << 20);
        using var database = Database.Open(Path.Combine(disk.Folder, "db"), Options);
        disk.Fill(12 << 20);
        var value = new byte[20_000];
        Random.Shared.NextBytes(value);
        var written = 0;
        StorageException? full = null;
        while (full is null)
        {
            try
            {
                database.Put(BitConverter.GetBytes(written), value, Durability.Synced);
                written++;
            }
            catch (StorageException e)
            {
                full = e;
            }
        }

        Assert.Equal(StorageErrorKind.NoSpace, full.Kind);
        output.WriteLine($"{written} written, then: {full.Message}");
        Assert.False(database.Failed.IsCompleted);

        disk.Free();
        var freed = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                database.Put("after"u8, value, Durability.Synced);
                break;
            }
            catch (StorageException e) when (e.Kind == StorageErrorKind.NoSpace && freed.Elapsed < TimeSpan.FromSeconds(60))
            {
                await Task.Delay(50);
            }
        }

        output.WriteLine($"room again: accepted after {freed.Elapsed}");
        for (var i = 0; i < written; i++)
            Assert.True(database.Contains(BitConverter.GetBytes(i)));
    }
}
