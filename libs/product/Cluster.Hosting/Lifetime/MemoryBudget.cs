using System.Globalization;
using Cluster.Model.Configuration;

namespace Cluster.Hosting.Lifetime;

/// <summary>
/// Divides the memory of a machine among the things that clients can make a peer hold (docs/reference/limits.md). Each kind of work has
/// its own part, so that readers cannot keep uploads out. Every service computes the same parts and enforces those that it owns.
/// </summary>
/// <param name="MachineBytes">The memory that is divided.</param>
public sealed record MemoryBudget(long MachineBytes)
{
    /// <summary>The queues of one large upload in one service. An upload to other peers fills those of two services.</summary>
    public const long BytesPerUpload = 6 * MiB;

    /// <summary>The queued bytes at which a service stops reading an upload. The rest of its part is for the last block.</summary>
    public const long UploadWindowBytes = BytesPerUpload - MiB;

    /// <summary>The queues of one read through the public API.</summary>
    public const long BytesPerRead = 1536 * KiB;

    /// <summary>The bytes of large requests and responses. They decide which requests are too large, so all peers have the same.</summary>
    public const long MessageBytes = 32 * MiB;

    /// <summary>Each upload holds a connection of its client and a stream to each destination, however slow it is.</summary>
    private const int MaxUploads = 768;

    private const int MaxImports = 128;

    private const long KiB = 1 << 10;
    private const long MiB = 1 << 20;

    private const string MemoryInfo = "/proc/meminfo";

    /// <summary>The budget of this process. A service sets it at its start, as soon as it has read its configuration.</summary>
    public static MemoryBudget Current { get; internal set; } = Measure(new());

    /// <summary>The bytes of the uploads that clients send to this peer.</summary>
    public long UploadBytes => Math.Clamp(MachineBytes / 8, 8 * BytesPerUpload, MaxUploads * BytesPerUpload);

    /// <summary>The number of concurrent uploads, however short they are.</summary>
    public int Uploads => (int)Math.Max(128, UploadBytes / BytesPerUpload);

    /// <summary>The number of concurrent reads of content through the public API.</summary>
    public int Reads => (int)Math.Clamp(MachineBytes / 8 / BytesPerRead, 32, 1024);

    /// <summary>The bytes that downloads keep about very wide folders. One download at a time may take more.</summary>
    public long FolderBytes => Math.Clamp(MachineBytes / 32, 16 * MiB, 64 * MiB);

    /// <summary>The number of concurrent lists, which fill some megabytes of buffers in each service on their way.</summary>
    public int Lists => (int)Math.Clamp(MachineBytes / 16 / (6 * MiB), 8, 16);

    /// <summary>The number of running responses of the content gateway.</summary>
    public int Downloads => (int)Math.Clamp(MachineBytes / 8 / (512 * KiB), 128, 1024);

    /// <summary>The number of connections of one API. Most are idle, and only one whose client stalls fills its buffers.</summary>
    public int Connections => (int)Math.Clamp(MachineBytes / 2 / (256 * KiB), 1024, 10_000);

    /// <summary>Returns the budget of this machine under its settings.</summary>
    public static MemoryBudget Measure(MachineSection settings) => FromSources(
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, File.Exists(MemoryInfo) ? File.ReadLines(MemoryInfo) : [], settings.MemoryBytes);

    /// <summary>Returns the least of all sources. Three quarters of a limit count, since passing it kills a process.</summary>
    /// <param name="runtimeBytes">The runtime's figure, which is the host's memory or three quarters of a cgroup's limit.</param>
    /// <param name="memoryInfo">The lines of <c>/proc/meminfo</c>. In a container of LXC, only they show its limit.</param>
    /// <param name="configuredBytes">The setting; 0 for none.</param>
    public static MemoryBudget FromSources(long runtimeBytes, IEnumerable<string> memoryInfo, long configuredBytes)
    {
        var shown = memoryInfo.Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(static words => words is ["MemTotal:", var size, "kB"] ? long.Parse(size, CultureInfo.InvariantCulture) * KiB : 0)
            .FirstOrDefault(static bytes => bytes > 0);

        // Without a container, the file shows what the runtime has found too, and that is no limit.
        long[] limits = [shown == runtimeBytes ? 0 : shown, configuredBytes];
        return new(limits.Where(static bytes => bytes > 0).Select(static bytes => bytes / 4 * 3).Append(runtimeBytes).Min());
    }

    /// <summary>Returns the number of imports that may run in the IPFS daemon at once, from this peer's clients and other peers.</summary>
    /// <param name="batchBytes">The bytes that the IPFS daemon collects for one import before it writes them.</param>
    public int GetImports(long batchBytes)
    {
        // Go frees a written batch only later, and the blocks also pass through buffers of this peer.
        var cost = batchBytes + (batchBytes / 4) + BytesPerUpload;
        return (int)Math.Clamp(MachineBytes / 4 / cost, 2, MaxImports);
    }
}
