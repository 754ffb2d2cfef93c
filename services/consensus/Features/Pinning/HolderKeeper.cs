using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Keeps a write from dropping a holder that would delete its copy at once, as v1.1.6 and followers do. That copy may be the only one, so
/// the holder stays as a leaving peer until the others have confirmed theirs. Thread-safe.
/// </summary>
public sealed class HolderKeeper(IConsensus consensus, ClusterOptions options)
{
    /// <summary>Returns a pin in which those of some holders that it has dropped are leaving peers.</summary>
    public static Pin KeepAsLeaving(Pin planned, IEnumerable<PeerId> holders)
    {
        PeerId[] dropped = [.. holders.Where(planned.IsRemoteFor).Distinct()];
        return dropped.Length == 0 ? planned : planned with
        {
            Allocations = [.. planned.Allocations ?? [], .. dropped],
            LeavingPeers = [.. planned.LeavingPeers, .. dropped],
        };
    }

    /// <summary>Returns the pin to write in place of a planned one.</summary>
    public Pin Keep(Pin planned)
    {
        // Raft mode has neither kind of peer.
        if (consensus.HasExplicitPeerset || planned.Type == PinType.Meta || planned.IsOnAllPeers)
            return planned;
        if (consensus.State.Find(planned.Cid) is not { } existing)
            return planned;

        // A member that is down may be the only one that has fetched a pin on all peers.
        var holders = existing.IsOnAllPeers ? KnownMembers.ListStored(consensus.State.Database) : existing.Allocations ?? [];
        var trust = new TrustPolicy(consensus, options);
        return KeepAsLeaving(planned, holders.Where(peer => consensus.MayBeOlder(peer) || IsFollower(peer)));

        bool IsFollower(PeerId peer) => !existing.IsOnAllPeers && !trust.CountsCopiesOf(peer);
    }
}
