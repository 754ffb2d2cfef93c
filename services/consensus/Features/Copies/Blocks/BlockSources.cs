using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>Orders the peers that may have the blocks of a pin. Thread-safe.</summary>
public sealed class BlockSources(IConsensus consensus, IPeerCalls calls, MetricCache metrics, Random random, TimeProvider timeProvider)
{
    private readonly ExpiringCache<PeerId, bool> _failed = new(TimeSpan.FromSeconds(10), timeProvider);

    // Neighboring blocks of a sharded file are mostly in one shard.
    private readonly ExpiringCache<Cid, PeerId> _lastSources = new(TimeSpan.FromMinutes(1), timeProvider, capacity: 256);

    internal static bool IsHolder(Pin? pin, PeerId peer) => pin is { Type: not PinType.Meta } && !pin.IsRemoteFor(peer);

    internal bool IsOnline(PeerId peer) => peer == calls.LocalPeer || calls.IsConnected(peer) || metrics.IsServing(peer);

    /// <summary>Returns the members in a new random order, which spreads the reads over the holders.</summary>
    internal async Task<IReadOnlyList<PeerId>> ListMembersAsync(CancellationToken cancellationToken)
    {
        PeerId[] members = [.. (await consensus.PeersAsync(cancellationToken)).Union([calls.LocalPeer])];
        random.Shuffle(members);
        return members;
    }

    /// <summary>Returns the holders of a pin, which may only seem to be offline, and the members that may retain a copy.</summary>
    internal IEnumerable<PeerId> Choose(Pin? pin, IReadOnlyList<PeerId> members) =>
        members.Where(peer => pin is { Type: PinType.Meta } || IsHolder(pin, peer) || IsOnline(peer)).Union(pin?.Allocations ?? []);

    /// <summary>
    /// Puts the holders first. Among them and among the others, near peers come first, and those that are offline or have just failed last.
    /// </summary>
    internal PeerId[] Sort(Pin? pin, IEnumerable<PeerId> peers)
    {
        var last = pin is not null && _lastSources.TryGet(pin.Cid, out var known) ? known : default;
        return [.. peers.Distinct().NearestFirst(calls, peer => (
            !IsHolder(pin, peer),
            !IsOnline(peer) || _failed.TryGet(peer, out _),
            peer != last,
            peer != calls.LocalPeer,
            !consensus.IsTrusted(peer)))];
    }

    internal void MarkFailed(PeerId peer) => _failed.Set(peer, true, timeProvider.GetTimestamp());

    internal void MarkSource(Cid shardedPin, PeerId peer) => _lastSources.Set(shardedPin, peer, timeProvider.GetTimestamp());
}
