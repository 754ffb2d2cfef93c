using Cluster.Contracts.V1;
using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Hosting.Configuration;

/// <summary>
/// Keeps the cluster's port for the cluster. In v1.1.6 the libp2p host of an API can listen on it too, and each connection then reaches
/// one of the two by chance. Deployments have such settings, so they must not stop the start.
/// </summary>
public static class ClusterPort
{
    /// <summary>Returns the libp2p addresses on which an API listens: all that are configured, except on the cluster's port.</summary>
    public static IReadOnlyList<Multiaddr> GetFreeAddresses(HttpApiSection api, ClusterSection cluster) =>
        FindConflict(api, cluster) is null
            ? api.Libp2pListenAddresses
            : [.. api.Libp2pListenAddresses.Where(address => address.TryGetTcpEndPoint(out _) && !IsTaken(address, cluster))];

    /// <summary>Returns a finding if an API has to give up an address; otherwise null.</summary>
    public static Finding? FindConflict(HttpApiSection api, ClusterSection cluster) =>
        api.Libp2pListenAddresses.FirstOrDefault(address => IsTaken(address, cluster)) is { } taken
            ? Findings.Create(
                "ports",
                $"api.{api.Component}.libp2p_listen_multiaddress has {taken}, but cluster.listen_multiaddress uses that port, "
                + "so the API's own libp2p host does not listen there",
                "give the API another port")
            : null;

    private static bool IsTaken(Multiaddr address, ClusterSection cluster) => cluster.ListenAddresses.Any(own => Overlap(own, address));

    private static bool Overlap(Multiaddr first, Multiaddr second) =>
        first.TryGetTcpEndPoint(out var one) && second.TryGetTcpEndPoint(out var other)
        && one.Port != 0 && one.Port == other.Port && one.AddressFamily == other.AddressFamily
        && (first.IsUnspecified || second.IsUnspecified || one.Address.Equals(other.Address));
}
