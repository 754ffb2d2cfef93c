using System.Collections.Concurrent;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Storage;
using Libp2p;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>Records that peers go away and come back. It looks at a peer from an alert until the peer serves its copies again.</summary>
internal sealed class PeerObserver(
    IConsensus consensus, MetricCache metrics, PlacementReader placement, ReplacementObserver replacements, ClusterOptions options,
    Membership membership, TimeProvider timeProvider) : IWorker
{
    /// <summary>Followers come and go for good. The return of further ones is not recorded.</summary>
    private const int MaxAwayPeers = 4096;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The ping that reports a dead IPFS daemon may come after the alert for its free space.</summary>
    private static readonly TimeSpan SuspicionTtl = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<PeerId, DateTimeOffset> _suspects = new();
    private readonly Signal _signal = new();
    private HashSet<PeerId>? _away;

    public string Name => "peer-events";

    /// <summary>Notes that a metric of a peer has expired. Thread-safe.</summary>
    public void OnAlert(PeerId peer)
    {
        _suspects[peer] = timeProvider.GetUtcNow() + SuspicionTtl;
        _signal.Set();
    }

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _signal.Reset();
        var database = consensus.State.Database;
        _away ??= [.. database.ReadRows(ObserverKeys.AwayPeers, MaxAwayPeers).Select(row => PeerId.FromBytes(row.Key))];
        foreach (var peer in _away.Where(metrics.IsServing).ToList())
        {
            Record(EventTypes.PeerBack, peer, string.Empty, isAwaited: false);
            _away.Remove(peer);
        }

        foreach (var suspect in _suspects)
        {
            var peer = suspect.Key;
            var isServing = metrics.IsServing(peer);
            if (!isServing && !_away.Contains(peer) && !await IsRetiredAsync(peer, cancellationToken))
            {
                var reason = placement.GetLivePeers().Contains(peer) ? "its IPFS daemon does not respond" : "its pings have stopped";
                var isAwaited = _away.Count < MaxAwayPeers;
                Record(EventTypes.PeerAway, peer, reason, isAwaited, Measure(peer, cancellationToken));
                if (isAwaited)
                    _away.Add(peer);
            }

            if (!isServing || suspect.Value < timeProvider.GetUtcNow())
                _suspects.TryRemove(suspect);
        }

        return _suspects.IsEmpty && _away.Count == 0 ? Pace.Idle : Pace.After(Interval);
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _signal.WaitAsync(cancellationToken);

    /// <summary>A member that has left is expected to fall silent, and has the event <see cref="EventTypes.PeerRemoved"/>.</summary>
    private async Task<bool> IsRetiredAsync(PeerId peer, CancellationToken cancellationToken) =>
        consensus.IsTrusted(peer) && membership.HasLeft(peer, await membership.ListAsync(cancellationToken));

    /// <summary>Followers come and go all the time, so one that no pin is allocated to causes no pass over the pinset.</summary>
    private Outage Measure(PeerId peer, CancellationToken cancellationToken)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        using var allocated = snapshot.AllocatedTo(peer);
        return (consensus.IsTrusted(peer) && !metrics.IsVolunteer(peer)) || allocated.MoveNext()
            ? Outage.Measure(consensus.State, peer, metrics.GetSilentSince(peer) ?? timeProvider.GetUtcNow(), cancellationToken)
            : default;
    }

    private void Record(string type, PeerId peer, string reason, bool isAwaited, Outage outage = default)
    {
        using var batch = new WriteBatch();
        byte[] key = [.. ObserverKeys.AwayPeers, .. peer.Bytes];
        if (isAwaited)
            batch.Put(key, default);
        else
            batch.Delete(key);

        // Other peers report no copies to a follower, so it cannot see a repair end.
        if (isAwaited && outage.Pins > 0 && !options.FollowerMode)
            batch.Put(Outage.GetKey(peer), outage.ToBytes());
        else
            batch.Delete(Outage.GetKey(peer));
        var message = new Event { Type = type, Peer = peer.ToString(), PeerName = metrics.PingOf(peer).PeerName, Reason = reason };
        message.PinCount = outage.Pins;
        consensus.State.Journal.Append(batch, message.ToEntry());
        replacements.Wake();
    }
}
