using Cluster.Model;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Cluster.Contracts;

/// <summary>Converts what peers report about themselves: identity, garbage collection, connections and traffic.</summary>
public static class PeerInfoMapper
{
    /// <summary>Returns the message of a peer.</summary>
    public static V1.PeerInfo ToMessage(this PeerInfo peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        var message = new V1.PeerInfo
        {
            Id = peer.Id.ToByteString(),
            Version = peer.Version,
            Commit = peer.Commit,
            RpcProtocolVersion = peer.RpcProtocolVersion,
            Error = peer.Error,
            PeerName = peer.PeerName,
            Ipfs = peer.Ipfs.ToMessage(),
        };
        message.Addresses.Add((peer.Addresses ?? []).Select(IdentifierMapper.ToByteString));
        message.ClusterPeers.Add((peer.ClusterPeers ?? []).Select(IdentifierMapper.ToByteString));
        message.ClusterPeersAddresses.Add((peer.ClusterPeersAddresses ?? []).Select(IdentifierMapper.ToByteString));
        return message;
    }

    /// <summary>Reads a peer. The lists of a peer that did not respond are null, as in v1.1.6.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the message contains an invalid identifier.</exception>
    public static PeerInfo ToModel(this V1.PeerInfo peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        var responded = peer.Version.Length > 0 || peer.Addresses.Count > 0;
        return new PeerInfo
        {
            Id = peer.Id.ToOptionalPeerId(),
            Addresses = responded ? [.. peer.Addresses.Select(IdentifierMapper.ToMultiaddr)] : null,
            ClusterPeers = responded ? [.. peer.ClusterPeers.Select(IdentifierMapper.ToPeerId)] : null,
            ClusterPeersAddresses = responded ? [.. peer.ClusterPeersAddresses.Select(IdentifierMapper.ToMultiaddr)] : null,
            Version = peer.Version,
            Commit = peer.Commit,
            RpcProtocolVersion = peer.RpcProtocolVersion,
            Error = peer.Error,
            PeerName = peer.PeerName,
            Ipfs = peer.Ipfs?.ToModel() ?? new IpfsId(),
        };
    }

    /// <summary>Returns the message of an IPFS daemon.</summary>
    public static V1.IpfsId ToMessage(this IpfsId daemon)
    {
        ArgumentNullException.ThrowIfNull(daemon);
        var message = new V1.IpfsId { Id = daemon.Id, Error = daemon.Error };
        message.Addresses.Add(daemon.Addresses ?? []);
        return message;
    }

    /// <summary>Reads an IPFS daemon. The addresses of one that did not respond are null, as in v1.1.6.</summary>
    public static IpfsId ToModel(this V1.IpfsId daemon)
    {
        ArgumentNullException.ThrowIfNull(daemon);
        return new IpfsId
        {
            Id = daemon.Id,
            Addresses = daemon.Id.Length > 0 || daemon.Addresses.Count > 0 ? [.. daemon.Addresses] : null,
            Error = daemon.Error,
        };
    }

    /// <summary>Returns the message of a removed block.</summary>
    public static V1.RepoGcKey ToMessage(this RepoGcKey key) => new() { Key = key.Key.ToByteString(), Error = key.Error };

    /// <summary>Reads a removed block.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the key is not a CID.</exception>
    public static RepoGcKey ToModel(this V1.RepoGcKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new RepoGcKey(key.Key.ToOptionalCid("key"), key.Error);
    }

    /// <summary>Reads the result of a garbage collection on several peers.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the message contains an invalid identifier.</exception>
    public static GlobalRepoGc ToModel(this V1.ClusterRepoGcResponse response)
    {
        ArgumentNullException.ThrowIfNull(response);
        return new GlobalRepoGc([.. response.Peers.Select(static peer => KeyValuePair.Create(peer.Peer.ToOptionalPeerId(), peer.ToModel()))]);
    }

    /// <summary>Reads the result of a garbage collection on one peer.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the message contains an invalid identifier.</exception>
    public static RepoGc ToModel(this V1.RepoGc result)
    {
        ArgumentNullException.ThrowIfNull(result);
        return new RepoGc
        {
            Peer = result.Peer.ToOptionalPeerId(),
            PeerName = result.PeerName,
            Keys = [.. result.Keys.Select(ToModel)],
            Error = result.Error,
        };
    }

    /// <summary>Reads the connections between the peers.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the message contains an invalid identifier.</exception>
    public static ConnectGraph ToModel(this V1.ConnectGraphResponse graph)
    {
        ArgumentNullException.ThrowIfNull(graph);
        return new ConnectGraph
        {
            ClusterId = graph.ClusterId.ToOptionalPeerId(),
            IdToPeerName = ToDictionary(graph.IdToPeerName, static name => name),
            IpfsLinks = ToDictionary(graph.IpfsLinks, static links => (IReadOnlyList<string>)links.To),
            ClusterLinks = ToDictionary(graph.ClusterLinks, static links => (IReadOnlyList<string>)links.To),
            ClusterTrustLinks = ToDictionary(graph.ClusterTrustLinks, static trusted => trusted),
            ClusterToIpfs = ToDictionary(graph.ClusterToIpfs, static id => id),
            Leader = graph.Leader.ToOptionalPeerId(),
        };
    }

    /// <summary>Reads the traffic by protocol; null if it is not measured.</summary>
    public static IReadOnlyDictionary<string, BandwidthStats>? ToModel(this V1.BandwidthResponse bandwidth)
    {
        ArgumentNullException.ThrowIfNull(bandwidth);
        return bandwidth.Measured
            ? ToDictionary(bandwidth.Protocols, static p => new BandwidthStats(p.TotalIn, p.TotalOut, FiniteOrZero(p.RateIn), FiniteOrZero(p.RateOut)))
            : null;
    }

    private static Dictionary<string, TValue> ToDictionary<TMessage, TValue>(MapField<string, TMessage> map, Func<TMessage, TValue> convert) =>
        map.ToDictionary(static entry => entry.Key, entry => convert(entry.Value), StringComparer.Ordinal);

    /// <summary>JSON cannot express infinite numbers.</summary>
    private static double FiniteOrZero(double rate) => double.IsFinite(rate) ? rate : 0;
}
