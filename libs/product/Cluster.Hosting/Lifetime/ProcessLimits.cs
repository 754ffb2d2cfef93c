using System.Runtime.InteropServices;
using static System.FormattableString;

namespace Cluster.Hosting.Lifetime;

/// <summary>The limits that <c>ulimit</c> sets for this process.</summary>
public static partial class ProcessLimits
{
    private const int OpenFilesResource = 7;
    private const int AddressSpaceResource = 9;
    private const ulong Unlimited = ulong.MaxValue;
    private const ulong AmpleAddressSpace = 8UL << 30;

    /// <summary>The number of files and sockets that may be open at once.</summary>
    public static int OpenFiles => int.CreateSaturating(Read(OpenFilesResource).Soft);

    /// <summary>The number of downloads that may pass through a service at once. Each takes up to three descriptors.</summary>
    public static int MaxDownloads => OpenFiles / 8;

    /// <summary>The bytes of virtual memory; null without a limit.</summary>
    public static ulong? AddressSpace => Read(AddressSpaceResource).Soft is not Unlimited and var bytes ? bytes : null;

    /// <summary>Raises the soft limit of open files to the hard one, as Go does. If the system declines, the old limit applies.</summary>
    public static void RaiseOpenFiles()
    {
        var limit = Read(OpenFilesResource);
        _ = SetLimit(OpenFilesResource, limit with { Soft = limit.Hard });
    }

    /// <summary>Returns a warning if virtual memory may run out. The runtime then aborts without naming the limit.</summary>
    public static string? FindWarning() => AddressSpace is < AmpleAddressSpace and var bytes
        ? Invariant($"warning: virtual memory is limited to {bytes >> 20} MiB, and a peer reserves far more than it uses. If it fails, ")
            + Invariant($"raise \"ulimit -v\" (LimitAS in systemd) to {AmpleAddressSpace >> 30} GiB, or limit real memory with MemoryMax.")
        : null;

    private static Limit Read(int resource) => GetLimit(resource, out var limit) == 0 ? limit : new(Unlimited, Unlimited);

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetLimit(int resource, out Limit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetLimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(ulong Soft, ulong Hard);
}
