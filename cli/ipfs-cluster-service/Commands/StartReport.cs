using System.Net.Sockets;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Supervision;
using Libp2p;

namespace Cluster.Service.Commands;

/// <summary>The last lines of a start. Five services and Kubo have logged before, so these say what matters in all of that.</summary>
internal static class StartReport
{
    private const string DefaultApi = "/ip4/127.0.0.1/tcp/9094";

    /// <summary>Describes a peer that is ready, and the next step.</summary>
    /// <param name="configuration">Its configuration.</param>
    /// <param name="variables">The variables that the start has added for the services.</param>
    /// <param name="isClosed">Whether the cluster has keys.</param>
    public static string DescribeSuccess(
        ClusterConfiguration configuration, IReadOnlyDictionary<string, string> variables, bool isClosed = false)
    {
        var network = variables.GetValueOrDefault(ServiceOptions.IpfsNetworkVariable);
        var needsKey = configuration.ContentNeedsKey
            || (isClosed && ContentAccess.FollowsKeys(configuration, IpfsNetworkProbe.FromOwnNetwork(network) ?? IpfsReach.Public));
        var rest = configuration.RestApi;
        var api = configuration.RunsRestApi ? rest.HttpListenAddresses.Select(ToLocal).FirstOrDefault() : null;
        var scheme = rest.SslCertFile.Length > 0 ? "https" : "http";
        var gateway = configuration.GetLinkGateways(Environment.MachineName) is [var first, ..]
            ? first
            : isClosed ? null : variables.GetValueOrDefault("CLUSTER_RESTAPI_CONSOLE_GATEWAYS");
        var host = api is null || api.ToString() == DefaultApi ? "" : $" --host {api}";
        var console = rest.Console.Enabled && api is not null && api.TryGetTcpEndPoint(out var at) ? $"{scheme}://{at}/console" : null;
        (string Label, string? Value)[] rows =
        [
            ("IPFS network", DescribeNetwork(network, configuration)),
            ("Web console", console),
            ("Links", needsKey ? "ipfs-cluster-ctl link CID"
                : gateway is null ? "none; set api.restapi.console.gateways" : $"{gateway}/ipfs/CID"),
            ("Add a file", api is null ? null : $"ipfs-cluster-ctl{host}{(scheme == "https" ? " --https" : "")} add FILE"),
            ("Add a machine", "ipfs-cluster-service invite"),
        ];
        return $"\nPeer \"{TerminalText.Escape(configuration.Cluster.PeerName)}\" is ready (Cluster.Micro {Release.Number}). "
            + "Ctrl-C stops it.\n"
            + string.Concat(rows.Where(static row => row.Value is not null).Select(static row => $"  {row.Label,-15}{row.Value}\n")) + "\n";
    }

    /// <summary>Explains a failed start. The services have ended by now, so a port that is still in use is not theirs.</summary>
    /// <param name="configuration">The configuration of the peer.</param>
    /// <param name="reason">The error of the service that failed first; null if it is not known.</param>
    public static string DescribeFailure(ClusterConfiguration configuration, string? reason)
    {
        var mayBePort = reason is null || reason.Contains(ErrorText.AddressInUse, StringComparison.OrdinalIgnoreCase);
        if (mayBePort && PortProbe.Check(configuration).FirstOrDefault() is { } port)
            return $"The peer did not start: {port.Description}. Another peer may be running; {port.Cure} in service.json.\n";
        var cause = TerminalText.Escape((reason ?? "the first error above has the cause").ReplaceLineEndings(" ").TrimEnd('.', ' '));
        return $"The peer did not start: {cause}. \"ipfs-cluster-service doctor\" checks the settings and the data.\n";
    }

    private static string DescribeNetwork(string? network, ClusterConfiguration configuration) => network switch
    {
        IpfsNetworks.Public => "public: anyone who knows a CID can fetch its content",
        IpfsNetworks.Private => "private: content stays among the machines that you invite",
        IpfsNetworks.Local => "local: content stays on this machine",
        _ => $"that of the IPFS daemon at {configuration.IpfsHttp.NodeAddress}",
    };

    /// <summary>Returns an address at which this machine reaches a listener.</summary>
    private static Multiaddr ToLocal(Multiaddr address) => address.IsUnspecified && address.TryGetTcpEndPoint(out var at)
        ? Multiaddr.Parse((at.AddressFamily == AddressFamily.InterNetwork ? "/ip4/127.0.0.1" : "/ip6/::1") + $"/tcp/{at.Port}")
        : address;
}
