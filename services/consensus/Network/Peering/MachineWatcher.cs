using System.Security.Cryptography;
using System.Text;
using Cluster.Consensus.Metrics;
using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Learns which peers run on one machine. Each announces a hash of its kernel's boot ID in libp2p's identify. Unlike a host name or
/// <c>/etc/machine-id</c>, that ID is the same in all containers of a machine, and differs between clones of an image. Thread-safe.
/// </summary>
public sealed class MachineWatcher : IHostObserver, IDisposable
{
    private const string Prefix = "/cluster-micro/machine/";
    private const string BootIdFile = "/proc/sys/kernel/random/boot_id";
    private const int HashBytes = 8;

    private readonly Libp2pHost _host;
    private readonly MetricCache _metrics;
    private readonly IDisposable _observing;

    /// <summary>Begins to announce and observe. The host must not have started. With an empty boot ID, nothing is announced.</summary>
    public MachineWatcher(Libp2pHost host, MetricCache metrics, string bootId)
    {
        _host = host;
        _metrics = metrics;
        if (bootId.Length > 0)
        {
            var protocol = Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(bootId)), 0, HashBytes);
            host.Handle(protocol, static (_, _) => Task.CompletedTask, maxInboundPerPeer: 1);
            metrics.SetMachine(host.Id, protocol);
        }

        _observing = host.Observe(this);
    }

    /// <summary>Returns the boot ID of this machine; empty on a system that has none.</summary>
    public static string ReadBootId() => File.Exists(BootIdFile) ? File.ReadAllText(BootIdFile) : string.Empty;

    /// <inheritdoc/>
    public void OnIdentified(PeerConnection connection) =>
        _metrics.SetMachine(connection.RemotePeer, _host.Peerstore.Protocols(connection.RemotePeer).FirstOrDefault(IsMachine));

    /// <inheritdoc/>
    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    /// <inheritdoc/>
    public void Dispose() => _observing.Dispose();

    private static bool IsMachine(string protocol) =>
        protocol.Length == Prefix.Length + (2 * HashBytes) && protocol.StartsWith(Prefix, StringComparison.Ordinal);
}
