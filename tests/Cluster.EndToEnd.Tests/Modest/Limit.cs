using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>The limits that need the help of the kernel. The link of a peer on loopback needs none.</summary>
internal enum Limit
{
    Memory,
    Disk,

    /// <summary>The link of a machine in a network namespace.</summary>
    Cable,
}

/// <summary>Tells which limits this system can set.</summary>
internal static class LimitSupport
{
    /// <summary>Returns what the system lacks for a limit, or null.</summary>
    public static string? FindObstacle(this Limit limit) => limit switch
    {
        Limit.Memory when !ControlGroup.CanLimitMemory => "Needs root and the memory controller of cgroups.",
        Limit.Disk when !ControlGroup.CanLimitWrites || !File.Exists("/dev/loop-control") =>
            "Needs root, loop devices and the I/O controller of cgroups.",
        Limit.Disk => new MountFactAttribute().Skip,
        Limit.Cable when !File.Exists("/dev/net/tun") => "Needs /dev/net/tun.",
        Limit.Cable => new NetworkFactAttribute().Skip ?? new ProgramFactAttribute("python3").Skip,
        _ => null,
    };

    public static bool CanBeSet(this Limit limit) => limit.FindObstacle() is null;
}
