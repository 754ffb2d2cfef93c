using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>Knows whose statuses decide the state of a content, and when the silence of a peer leaves it unknown. Thread-safe.</summary>
public sealed class ContentHolders(IConsensus consensus, MetricCache metrics, KnownMembers known)
{
    /// <summary>Returns whether a peer has to hold a pin. A volunteer may skip those that are meant for all peers.</summary>
    internal bool IsHolder(PeerId peer, Pin pin) => (pin.IsOnAllPeers && !metrics.IsVolunteer(peer)) || pin.IsAllocatedTo(peer);

    /// <summary>
    /// Returns the state for the statuses of a pin. Clients remove what has failed, so a content does not fail while a holder that gives
    /// no answer may have it.
    /// </summary>
    internal ContentState GetState(Pin pin, IReadOnlyCollection<(PeerId Peer, TrackerStatus Status)> statuses)
    {
        var state = GetProgress(ofSilent: TrackerStatus.ClusterError);
        if (state == V1.PinningState.Pinned || !statuses.Any(IsSilent))
            return new(state);
        return state == V1.PinningState.Failed
            ? ContentState.Unknown
            : new(state) { MayBePinned = GetProgress(ofSilent: TrackerStatus.Pinned) == V1.PinningState.Pinned };

        bool IsSilent((PeerId Peer, TrackerStatus Status) each) =>
            each.Status == TrackerStatus.ClusterError && IsHolder(each.Peer, pin) && !known.IsGone(each.Peer);

        V1.PinningState GetProgress(TrackerStatus ofSilent) => ContentStatus.GetProgress(
            pin, statuses.Select(each => (IsSilent(each) ? ofSilent : each.Status, consensus.IsTrusted(each.Peer))));
    }
}
