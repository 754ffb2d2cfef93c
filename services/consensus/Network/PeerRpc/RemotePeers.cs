using System.Collections.Concurrent;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Contracts;
using GoRpc;
using GoRpc.Msgpack;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>The other peers of the cluster, called over libp2p.</summary>
public sealed class RemotePeers : IRemotePeers
{
    private readonly Libp2pHost _host;
    private readonly PeerRpcClient _calls;
    private readonly ConcurrentDictionary<PeerId, RemotePeer> _peers = new();
    private readonly TimeProvider _clock;

    /// <summary>Over a host.</summary>
    /// <param name="host">Connects to the peers.</param>
    /// <param name="clock">Measures deadlines.</param>
    /// <param name="limits">The usual ones if none are given.</param>
    public RemotePeers(Libp2pHost host, TimeProvider clock, PeerRpcClientOptions? limits = null)
    {
        _host = host;
        _clock = clock;
        _calls = new PeerRpcClient(host, clock, limits ?? new PeerRpcClientOptions());
    }

    /// <inheritdoc/>
    public IReadOnlyList<Multiaddr> AddressesOf(PeerId peer)
    {
        var addresses = _host.Peerstore.Addresses(peer);

        // As in v1.1.6: if a peer has DNS addresses, only those are returned.
        var named = addresses.Where(a => a.ToString().StartsWith("/dns", StringComparison.Ordinal)).ToList();
        return [.. (named.Count > 0 ? named : addresses).Select(a => a.WithPeer(peer))];
    }

    /// <inheritdoc/>
    public Multiaddr? FindConnectedAddress(PeerId peer) =>
        _host.ConnectionsTo(peer).LastOrDefault(static connection => !connection.IsRelayed)?.RemoteAddress;

    /// <inheritdoc/>
    public async ValueTask<V1.PeerInfo> IdAsync(PeerId peer, CancellationToken cancellationToken)
    {
        V1.PeerInfo? found = null;
        await foreach (var batch in _calls.ListAsync(
            peer, new ServiceId("Cluster", "IDStream"), null, new PeerCollector(), null, cancellationToken))
        {
            found ??= batch[0];
        }

        if (found?.Ipfs is { } daemon)
            daemon.GuessedAddresses.Add(IpfsAddresses.Guess(daemon.Id, daemon.Addresses, FindConnectedAddress(peer)));
        return found ?? throw new ClusterException(ClusterErrorKind.Internal, $"{peer} did not return its ID");
    }

    /// <inheritdoc/>
    public async ValueTask<V1.PeerInfo> CallBackAsync(PeerId joining, CancellationToken cancellationToken)
    {
        var info = await _calls.CallAsync(
            joining, new ServiceId("Cluster", "ID"), static writer => writer.MapHeader(0), PeerCodec.ReadPeer, null, cancellationToken);
        return info.ToMessage();
    }

    /// <inheritdoc/>
    public async ValueTask<V1.PeerInfo> JoinAsync(PeerId peer, CancellationToken cancellationToken)
    {
        // In Raft mode the response comes when this peer has received the log.
        var info = await _calls.CallWatchedAsync(
            peer, new ServiceId("Cluster", "PeerAdd"), writer => writer.Peer(_host.Id), PeerCodec.ReadPeer, cancellationToken);
        return info.ToMessage();
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<V1.PeerInfo> MembersOfAsync(
        PeerId peer, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var batch in _calls.ListAsync(peer, new ServiceId("Cluster", "Peers"), null, new PeerCollector(), null, cancellationToken))
        {
            foreach (var info in batch)
                yield return info;
        }
    }

    /// <inheritdoc/>
    public async Task RemoveAsync(PeerId peer, PeerId removed, CancellationToken cancellationToken) => await _calls.CallAsync(
        peer, new ServiceId("Cluster", "PeerRemove"), writer => writer.Peer(removed), EmptyCodec.Read, null, cancellationToken);

    /// <inheritdoc/>
    public IPinTracker TrackerOf(PeerId peer) => PeerOf(peer).Tracker;

    /// <inheritdoc/>
    public IIpfsConnector DaemonOf(PeerId peer) => PeerOf(peer).Daemon;

    private RemotePeer PeerOf(PeerId peer) =>
        _peers.GetOrAdd(peer, id => new RemotePeer(new RemotePinTracker(id, _calls, _clock), new RemoteIpfsConnector(id, _calls, _clock)));

    private sealed record RemotePeer(RemotePinTracker Tracker, RemoteIpfsConnector Daemon);

    /// <summary>Returns peers one by one as they arrive.</summary>
    private sealed class PeerCollector : IReplyCollector<List<V1.PeerInfo>>
    {
        private List<V1.PeerInfo> _collected = [];

        public int Count => _collected.Count;

        public bool IsFull => Count >= 64;

        public void Add(ref MsgpackReader value) => _collected.Add(PeerCodec.ReadPeer(ref value).ToMessage());

        public List<V1.PeerInfo> Take()
        {
            var taken = _collected;
            _collected = [];
            return taken;
        }
    }
}
