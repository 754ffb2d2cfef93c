using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peerset;

/// <summary>
/// Peers the local IPFS daemon with those of the other members. Since version 0.36, Kubo asks a connected node on a public address for
/// blocks only if it is peered or has sent blocks before. Without this, members would not find each other's new content until the DHT does.
/// </summary>
public sealed class IpfsPeeringWorker(
    PeerId self, IConsensus consensus, MetricCache metrics, IRemotePeers peers, V1.Connector.ConnectorClient connector,
    TimeProvider timeProvider) : IWorker
{
    /// <summary>Kubo keeps a connection to each peered node, and a cluster that trusts all peers can have thousands of followers.</summary>
    private const int MaxPeers = 100;

    private const int MaxAddresses = 16;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Kubo forgets its peering when it restarts.</summary>
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<PeerId, (IReadOnlyList<string> Addresses, long At)> _peered = [];

    /// <inheritdoc/>
    public string Name => "ipfs-peering";

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!metrics.IsServing(self))
        {
            _peered.Clear();
            return Pace.After(CheckInterval);
        }

        foreach (var (peer, _) in _peered.Where(entry => timeProvider.GetElapsedTime(entry.Value.At) >= RepeatInterval))
            _peered.Remove(peer);

        // Peers may share an IPFS daemon. A ping names no loopback addresses, which need no peering.
        var localDaemon = metrics.PingOf(self).IpfsId;
        var members = metrics.Latest("ping").Select(static ping => ping.Peer)
            .Where(peer => consensus.IsMember(peer) && consensus.IsTrusted(peer))
            .Select(peer => (Peer: peer, Ping: metrics.PingOf(peer)))
            .Where(member => member.Ping.IpfsId != localDaemon && member.Ping.IpfsAddresses.Count > 0)
            .OrderBy(static member => member.Peer).Take(MaxPeers);
        foreach (var (peer, ping) in members)
        {
            var guessed = IpfsAddresses.Guess(ping.IpfsId, ping.IpfsAddresses, peers.FindConnectedAddress(peer));
            string[] addresses = [.. guessed.Concat(ping.IpfsAddresses).Take(MaxAddresses)];
            if (_peered.TryGetValue(peer, out var known) && known.Addresses.SequenceEqual(addresses))
                continue;

            // It is noted first, so that a member whose addresses Kubo rejects does not keep the later ones from their turn.
            _peered[peer] = (addresses, timeProvider.GetTimestamp());
            using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
            var request = new V1.SwarmConnectRequest { Addresses = { addresses } };
            await connector.AddPeeringAsync(request, cancellationToken: deadline.Token);
        }

        return Pace.After(CheckInterval);
    }
}
