using System.Globalization;
using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>The limits of <c>resource_manager</c>: shares of the machine where it says 0.</summary>
/// <param name="Limits">Limits of the host.</param>
/// <param name="Memory">Total memory in bytes; 0 without limits.</param>
/// <param name="Descriptors">Total number of connections; 0 without limits.</param>
internal sealed record HostResourceLimits(ResourceLimits Limits, long Memory, int Descriptors)
{
    private const long MinMemory = 1 << 20;
    private const int DefaultFileDescriptors = 1024;

    /// <summary>Like v1.1.6, which allows one inbound connection per MiB, but at least this number.</summary>
    private const int MinInboundConnections = 800;

    internal static HostResourceLimits Compute(ClusterSection cluster) => Compute(
        cluster.ResourceManager, cluster.ConnectionManager.HighWater, Hosting.Lifetime.MemoryBudget.Current.MachineBytes, File.Exists("/proc/self/limits") ? File.ReadLines("/proc/self/limits") : []);

    /// <param name="settings">The configuration.</param>
    /// <param name="highWater">Number of connections at which the connection manager closes some.</param>
    /// <param name="machineMemory">Bytes that the machine or the container has.</param>
    /// <param name="processLimits">The lines of <c>/proc/self/limits</c>.</param>
    internal static HostResourceLimits Compute(ResourceManagerSettings settings, int highWater, long machineMemory, IEnumerable<string> processLimits)
    {
        if (!settings.Enabled)
            return new HostResourceLimits(ResourceLimits.Unlimited, 0, 0);
        var memory = Math.Max(MinMemory, settings.MemoryLimitBytes > 0 ? (long)Math.Min(settings.MemoryLimitBytes, long.MaxValue) : machineMemory / 4);
        var descriptors = settings.FileDescriptorsLimit > 0 ? (int)Math.Min(settings.FileDescriptorsLimit, int.MaxValue) : OpenFiles(processLimits) / 2;
        var streamsPerPeer = 256 + (int)Math.Min(128 * (memory >> 30), 1 << 16);
        var limits = new ResourceLimits
        {
            // Each connection is a TCP socket and takes one descriptor.
            Connections = descriptors,
            InboundConnections = (int)Math.Min(Math.Max(Math.Max(memory >> 20, MinInboundConnections), 2L * highWater), int.MaxValue),
            PendingInbound = Math.Max(1, descriptors / 4),
            InboundStreamsPerPeer = streamsPerPeer,
            InboundStreamsPerPeerAndProtocol = streamsPerPeer,
            Memory = memory,
            MemoryPerPeer = Math.Max(MinMemory, memory / 4),
        };
        return new HostResourceLimits(limits, memory, descriptors);
    }

    private static int OpenFiles(IEnumerable<string> processLimits)
    {
        const string name = "Max open files";
        var line = processLimits.FirstOrDefault(l => l.StartsWith(name, StringComparison.Ordinal));
        var soft = line?[name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
        return int.TryParse(soft, CultureInfo.InvariantCulture, out var count) ? count : DefaultFileDescriptors;
    }
}
