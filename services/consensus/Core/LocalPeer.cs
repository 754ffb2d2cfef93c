using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus;

/// <summary>Description of this peer.</summary>
public sealed class LocalPeer(
    PeerId id, string name, Func<IReadOnlyList<Multiaddr>> addresses, IConsensus consensus, IRemotePeers remote, IIpfsConnector daemon)
{
    /// <summary>The version reported to users and peers.</summary>
    public const string Version = "1.1.6";

    private const string RpcProtocol = "/ipfscluster/1.0/rpc";

    /// <summary>The id.</summary>
    public PeerId Id { get; } = id;

    /// <summary>The name.</summary>
    public string Name { get; } = name;

    /// <summary>The addresses at which it is to be reached now, each with <c>/p2p/</c>.</summary>
    public IReadOnlyList<Multiaddr> Addresses => addresses();

    /// <summary>Returns the description, with the IPFS daemon's id or its error.</summary>
    public async ValueTask<V1.PeerInfo> DescribeAsync(CancellationToken cancellationToken)
    {
        var asking = daemon.IdAsync(cancellationToken);
        var info = new V1.PeerInfo
        {
            Id = Id.ToByteString(),
            Version = Version,
            Commit = Hosting.Release.Commit,
            RpcProtocolVersion = RpcProtocol,
            PeerName = Name,
        };
        foreach (var address in Addresses)
            info.Addresses.Add(address.ToByteString());
        foreach (var peer in await consensus.PeersAsync(cancellationToken))
        {
            info.ClusterPeers.Add(peer.ToByteString());
            if (peer == Id)
                continue;
            foreach (var address in remote.AddressesOf(peer))
                info.ClusterPeersAddresses.Add(address.ToByteString());
        }

        info.Ipfs = await asking;
        return info;
    }
}
