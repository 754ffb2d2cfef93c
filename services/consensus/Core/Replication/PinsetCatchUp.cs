using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Replication;

/// <summary>Makes sure that the pinset is that of the cluster before a garbage collection relies on it. Thread-safe.</summary>
public sealed class PinsetCatchUp(
    IConsensus consensus, KnownMembers known, INetworkView network, LocalPeer localPeer, ClusterOptions options, TimeProvider timeProvider)
{
    private static readonly TimeSpan FetchPollInterval = TimeSpan.FromMilliseconds(50);

    private volatile bool _hasCaughtUp;

    /// <exception cref="ClusterException">The pinset may have been lost, and no other peer responds.</exception>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (_hasCaughtUp)
            return;
        await consensus.CaughtUpAsync(cancellationToken);
        var contact = await consensus.CatchUpWithPeersAsync(cancellationToken);

        // Peers of v1.1.6 cannot be asked. They send their changes by themselves.
        while (consensus.IsFetching)
            await Task.Delay(FetchPollInterval, timeProvider, cancellationToken);
        var isEmpty = consensus.State.Totals.Sequence == 0;
        if (isEmpty && contact == PeerContact.None)
            throw new ClusterException(ClusterErrorKind.Unavailable, "this peer has no pinset yet, and no other peer responds");

        // A peer with a blank disk accepts pins while it is cut off, so a pinset that is not empty may still lack all earlier ones.
        var hasMetOthers = await HasMetOthersAsync(cancellationToken);
        if (contact == PeerContact.None && !hasMetOthers && await network.NamesPeers.WaitAsync(cancellationToken))
        {
            throw new ClusterException(
                ClusterErrorKind.Unavailable,
                "this peer may lack the pins of its cluster, because none of the peers that it names has responded. Start one of them. "
                + "If they are gone for good, stop this peer and remove them from its peerstore file and its configuration");
        }

        // The addresses of the other peers may have been lost with the pinset.
        if (!hasMetOthers && options.LossAcceptance is { } command)
        {
            throw new ClusterException(
                ClusterErrorKind.Unavailable,
                "this peer has lost its pinset and has met no other peer since. Start it with an invite of its cluster. "
                + $"If it is alone and you have pinned again all that you need, stop it and run: {command}");
        }

        _hasCaughtUp = !isEmpty && contact == PeerContact.Current && (hasMetOthers || consensus.HasExplicitPeerset);
    }

    /// <summary>A drained peer is no member any more, but its order shows that it was one.</summary>
    private async Task<bool> HasMetOthersAsync(CancellationToken cancellationToken)
    {
        var members = (await known.GetQuorumAsync(cancellationToken)).Members;
        var drained = consensus.State.Jobs.All.Where(static job => job.Type == ClusterJobType.Drain).Select(static job => job.Peer);
        return members.Concat(drained).Any(peer => peer != localPeer.Id);
    }
}
