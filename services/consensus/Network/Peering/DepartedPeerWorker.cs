using System.Collections.Concurrent;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>Forgets the addresses of the peers that an operator has drained or removed, once they are gone.</summary>
/// <remarks>
/// A peer that is being drained still has copies to hand over, and may be the only one that others can dial. Its addresses therefore stay
/// until it is silent and the operator has said that this is final: by ordering or ending its drain during the silence.
/// </remarks>
public sealed class DepartedPeerWorker : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>A peer whose pings go on for this long after the end of its drain is staying.</summary>
    private static readonly TimeSpan ReturnDelay = TimeSpan.FromMinutes(1);

    private readonly IConsensus _consensus;
    private readonly MetricCache _metrics;
    private readonly PeerstoreManager _peerstore;
    private readonly TimeProvider _timeProvider;
    private readonly ConcurrentDictionary<PeerId, DateTimeOffset> _drainEndedAt = new();
    private readonly HashSet<PeerId> _formerMembers = [];

    public DepartedPeerWorker(IConsensus consensus, MetricCache metrics, PeerstoreManager peerstore, TimeProvider timeProvider)
    {
        (_consensus, _metrics, _peerstore, _timeProvider) = (consensus, metrics, peerstore, timeProvider);
        consensus.State.Jobs.Removed += job =>
        {
            if (IsLastingDrain(job) && !consensus.HasExplicitPeerset)
                _drainEndedAt[job.Peer] = timeProvider.GetUtcNow();
        };
    }

    /// <inheritdoc/>
    public string Name => "departed-peers";

    /// <inheritdoc/>
    public bool NeedsReadiness => false;

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (_consensus.HasExplicitPeerset)
            ForgetRemoved(await _consensus.PeersAsync(cancellationToken));
        else
            ForgetDrained();
        return Pace.After(Interval);
    }

    private static bool IsLastingDrain(ClusterJob job) => job is { Type: ClusterJobType.Drain, Until: null };

    private void ForgetRemoved(IReadOnlyList<PeerId> members)
    {
        _peerstore.Indispensable = members.ToHashSet();
        _formerMembers.UnionWith(members);
        _formerMembers.RemoveWhere(peer => !members.Contains(peer) && _peerstore.TryForget(peer));
    }

    private void ForgetDrained()
    {
        using var snapshot = _consensus.State.CreateSnapshot();
        var (holders, now) = (snapshot.GetAllocatedPeers().ToHashSet(), _timeProvider.GetUtcNow());
        _peerstore.Indispensable = holders;
        foreach (var drain in _consensus.State.Jobs.All.Where(job => IsLastingDrain(job) && !holders.Contains(job.Peer)))
        {
            if (_metrics.GetSilentSince(drain.Peer) is { } since && (since <= drain.Since || now - since >= KnownMembers.SilenceTtl))
                _peerstore.TryForget(drain.Peer);
        }

        var lastSeen = _drainEndedAt.IsEmpty ? [] : _metrics.GetLastSeen();
        foreach (var (peer, endedAt) in _drainEndedAt)
        {
            var stays = holders.Contains(peer) || lastSeen.GetValueOrDefault(peer) > endedAt + ReturnDelay;
            if (stays || (_metrics.GetSilentSince(peer) is not null && _peerstore.TryForget(peer)))
                _drainEndedAt.TryRemove(peer, out _);
        }
    }
}
