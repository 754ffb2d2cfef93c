namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>
/// The memory and the disk of one modest machine. Its processes start through <see cref="Launcher"/>, and keep their files in
/// <see cref="CreateFolder"/>. A limit that this system cannot set is left out, and <see cref="LimitFactAttribute"/> reports that.
/// </summary>
public sealed class ModestMachine : IAsyncDisposable
{
    private ControlGroup? _memory;
    private ControlGroup? _writes;
    private string? _diskRoot;

    private ModestMachine(MachineLimits limits) => Limits = limits;

    public MachineLimits Limits { get; }

    /// <summary>The beginning of a command line that runs the rest of it on this machine, with the same process ID.</summary>
    public string[] Launcher => [.. Groups.SelectMany(static group => group.Launcher)];

    /// <summary>The number of processes that the kernel has killed for lack of memory.</summary>
    public int MemoryKills => _memory?.MemoryKills ?? 0;

    private IEnumerable<ControlGroup> Groups => new[] { _memory, _writes }.OfType<ControlGroup>().Distinct();

    public static async Task<ModestMachine> CreateAsync(MachineLimits limits)
    {
        var machine = new ModestMachine(limits);
        try
        {
            if (limits.MemoryBytes is { } bytes && Limit.Memory.CanBeSet())
                machine._memory = ControlGroup.CreateForMemory(bytes);
            if (limits.WritesPerSecond is { } writes && Limit.Disk.CanBeSet())
                machine._writes = ControlGroup.CreateForWrites(await machine.MountDiskAsync(), writes, machine._memory);
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates an empty directory on the machine's disk, which the caller deletes.</summary>
    public string CreateFolder(string prefix) => _diskRoot is null
        ? Directory.CreateTempSubdirectory(prefix).FullName
        : Directory.CreateDirectory(Path.Combine(_diskRoot, "disk", prefix + Path.GetRandomFileName())).FullName;

    /// <summary>Removes the limits and the disk. The machine's processes must have been stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var group in Groups)
            await group.DisposeAsync();
        if (_diskRoot is null)
            return;
        await RunAsync("! mountpoint -q disk || umount -l disk");
        Directory.Delete(_diskRoot, recursive: true);
    }

    /// <summary>Returns the number of the device. Its image is sparse, and the kernel is kept from filling its tables.</summary>
    private async Task<string> MountDiskAsync()
    {
        _diskRoot = Directory.CreateTempSubdirectory("hdd-").FullName;
        var device = await RunAsync("""
            mkdir disk; truncate -s 20G image
            mkfs.ext4 -q -E lazy_itable_init=1,lazy_journal_init=1 image
            mount -o loop,noinit_itable image disk
            findmnt -nro MAJ:MIN "$PWD/disk"
            """);
        return device.Trim();
    }

    private async Task<string> RunAsync(string script)
    {
        var (exitCode, output) = await PublishedPrograms.RunAsync("/bin/sh", ["-ec", script], _diskRoot);
        Assert.True(exitCode == 0, $"{script}: {output}");
        return output;
    }
}
