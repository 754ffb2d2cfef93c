using System.Runtime.InteropServices;

namespace Cluster.EndToEnd.Tests.Recovery;

/// <summary>An ext4 file system on a loop device, which can lose all that has not reached that device. It needs root.</summary>
internal sealed partial class LoopDisk : IAsyncDisposable
{
    // EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH.
    private const nuint Shutdown = 0x8004587D;
    private const uint WithoutFlush = 2;

    private readonly string _root = Directory.CreateTempSubdirectory("power-").FullName;

    public string Folder => Path.Combine(_root, "disk");

    public static async Task<LoopDisk> CreateAsync()
    {
        var disk = new LoopDisk();
        await disk.RunAsync("mkdir disk; truncate -s 2G image; mkfs.ext4 -q image; mount -o loop image disk; touch disk/mounted");
        await disk.SyncAsync();
        return disk;
    }

    /// <summary>Moves a directory onto the disk, and leaves a link in its place.</summary>
    public Task AdoptAsync(string folder) => RunAsync($"mv '{folder}' disk/adopted; ln -s \"$PWD/disk/adopted\" '{folder}'");

    public Task SyncAsync() => RunAsync("sync -f disk");

    /// <summary>Stops the file system without writing its cache.</summary>
    public void CutPower()
    {
        // This file exists only on the loop device, so the request cannot reach the machine's own disk.
        using var file = File.OpenHandle(Path.Combine(Folder, "mounted"));
        Assert.Equal(0, Control(file, Shutdown, WithoutFlush));
    }

    /// <summary>Mounts a copy of the device, because the mount namespace of another test may keep the stopped one in use.</summary>
    public Task RestorePowerAsync() => RunAsync("umount -l disk; cp --sparse=always image next; mv next image; mount -o loop image disk");

    public async ValueTask DisposeAsync()
    {
        await RunAsync("umount -l disk");
        Directory.Delete(_root, recursive: true);
    }

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Control(SafeHandle file, nuint request, in uint flags);

    private async Task RunAsync(string script)
    {
        var result = await PublishedPrograms.RunAsync("/bin/sh", ["-ec", $"cd '{_root}'; {script}"]);
        Assert.True(result.ExitCode == 0, $"{script}: {result.Output}");
    }
}
