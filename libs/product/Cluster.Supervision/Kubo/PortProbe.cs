using System.Net.Sockets;
using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Supervision;

/// <summary>Finds TCP addresses on which a program of this machine cannot listen.</summary>
public static class PortProbe
{
    public static IEnumerable<Finding> Check(ClusterConfiguration configuration) =>
    [
        .. Check(configuration.Cluster.ListenAddresses, "cluster.listen_multiaddress"),
        .. Findings.GetApis(configuration).SelectMany(static api => Check(api.Addresses, "the address of " + api.Name)),
        .. Check(configuration.RunsContentApi ? configuration.ContentApi.ListenAddresses : [], "api.content.listen_multiaddress"),
    ];

    public static IEnumerable<Finding> Check(KuboConfiguration kubo) =>
    [
        .. Check(kubo.GetAddresses("API"), "ipfs_connector.ipfshttp.node_multiaddress"),
        .. Check(kubo.GetAddresses("Gateway"), "kubo.gateway_multiaddress"),

        // Kubo goes on without IPv6.
        .. Check(kubo.GetAddresses("Swarm").Where(static at => at.Ip?.AddressFamily == AddressFamily.InterNetwork), "kubo.swarm_port"),
    ];

    public static IEnumerable<Finding> Check(IEnumerable<Multiaddr> addresses, string setting)
    {
        foreach (var address in addresses)
        {
            if (PeerOwner.WithLowPorts(() => FindError(address)) is { } reason)
                yield return Findings.Create("ports", $"cannot listen on {address}: {reason}", $"free the port, or change {setting}");
        }
    }

    private static string? FindError(Multiaddr address)
    {
        if (!address.TryGetTcpEndPoint(out var endPoint))
            return null;
        try
        {
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(endPoint);
            return null;
        }
        catch (SocketException error)
        {
            return error.Message.ToLowerInvariant();
        }
    }
}
