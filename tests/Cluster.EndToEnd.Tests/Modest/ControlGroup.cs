using System.Globalization;
using static System.FormattableString;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>A group of processes that the kernel limits, in version 1 or 2 of cgroups. It needs root.</summary>
internal sealed class ControlGroup : IAsyncDisposable
{
    private const string Root = "/sys/fs/cgroup";

    private static readonly bool IsUnified = File.Exists($"{Root}/cgroup.controllers");
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly string _folder;

    private ControlGroup(string controller) =>
        _folder = Directory.CreateDirectory($"{FindParent(controller)}/cluster-test-{Guid.NewGuid():N}").FullName;

    public static bool CanLimitMemory { get; } = CanCreate("memory", IsUnified ? "memory.max" : "memory.limit_in_bytes");

    public static bool CanLimitWrites { get; } = CanCreate("blkio", WriteLimitFile);

    /// <summary>The beginning of a command line that runs the rest of it in this group, with the same process ID.</summary>
    public string[] Launcher => ["/bin/sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", $"{_folder}/cgroup.procs"];

    /// <summary>The number of processes that the kernel has killed at the limit of memory.</summary>
    public int MemoryKills => File.ReadLines($"{_folder}/{(IsUnified ? "memory.events" : "memory.oom_control")}")
        .Select(static line => line.Split(' '))
        .Where(static fields => fields[0] == "oom_kill")
        .Sum(static fields => int.Parse(fields[1], CultureInfo.InvariantCulture));

    private static string WriteLimitFile => IsUnified ? "io.max" : "blkio.throttle.write_iops_device";

    /// <summary>Creates a group with so much memory and no swap.</summary>
    public static ControlGroup CreateForMemory(long bytes)
    {
        var group = new ControlGroup("memory");
        group.Set(IsUnified ? "memory.max" : "memory.limit_in_bytes", Invariant($"{bytes}"));
        var swap = IsUnified ? "memory.swap.max" : "memory.swappiness";
        if (File.Exists($"{group._folder}/{swap}"))
            group.Set(swap, "0");
        return group;
    }

    /// <summary>Creates a group that may write so often to a device, which is given as <c>MAJOR:MINOR</c>.</summary>
    /// <param name="device">The device.</param>
    /// <param name="writesPerSecond">The limit.</param>
    /// <param name="memory">The group for the memory of the same processes. In version 2 a process has only one group.</param>
    public static ControlGroup CreateForWrites(string device, int writesPerSecond, ControlGroup? memory)
    {
        var group = IsUnified && memory is not null ? memory : new ControlGroup("blkio");
        group.Set(WriteLimitFile, Invariant($"{device} {(IsUnified ? "wiops=" : "")}{writesPerSecond}"));
        return group;
    }

    /// <summary>Removes the group when its last process has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await Eventually.HoldsAsync(Timeout, async () =>
            await File.ReadAllTextAsync($"{_folder}/cgroup.procs") is { Length: > 0 } left ? $"{_folder} still has {left}" : null);
        Directory.Delete(_folder);
    }

    /// <summary>Version 1 lets a group lie within that of the tests, whose limits then still apply. Version 2 forbids that.</summary>
    private static string FindParent(string controller)
    {
        if (IsUnified)
            return Root;
        var own = File.ReadLines("/proc/self/cgroup").Select(static line => line.Split(':', 3))
            .FirstOrDefault(fields => fields[1] == controller)?[2];
        return Directory.Exists($"{Root}/{controller}{own}") ? $"{Root}/{controller}{own}" : $"{Root}/{controller}";
    }

    private static bool CanCreate(string controller, string limitFile)
    {
        if (!File.Exists($"{FindParent(controller)}/cgroup.procs"))
            return false;
        try
        {
            var folder = new ControlGroup(controller)._folder;
            var hasLimit = File.Exists($"{folder}/{limitFile}");
            Directory.Delete(folder);
            return hasLimit;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private void Set(string file, string value) => File.WriteAllText($"{_folder}/{file}", value);
}
