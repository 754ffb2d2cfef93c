using Cluster.Pinset.SystemRecords;
using PinsetSource = Cluster.Contracts.V1.PinsetSource;

namespace Cluster.Consensus.Replication;

/// <summary>Merges the changes that the pinset lacked at the start, before a garbage collection relies on it. Thread-safe.</summary>
/// <remarks>A peer that is cut off goes on alone. If it has lost its pinset, the tracker's record of its store keeps the blocks.</remarks>
public sealed class PinsetCatchUp(
    IConsensus consensus, KnownMembers known, INetworkView network, LocalPeer localPeer, TimeProvider timeProvider)
{
    private static readonly TimeSpan FetchPollInterval = TimeSpan.FromMilliseconds(50);

    private volatile bool _hasCaughtUp;

    public async Task<PinsetSource> WaitAsync(CancellationToken cancellationToken)
    {
        if (_hasCaughtUp)
            return await HasMetOthersAsync(cancellationToken) ? GetSourceInCluster() : PinsetSource.Local;

        // A Raft peer without a leader fails here. It would otherwise wait for as long as the majority is away.
        await consensus.ReadyAsync(cancellationToken);
        await consensus.SynchronizeAsync(cancellationToken);
        await consensus.CaughtUpAsync(cancellationToken);
        var contact = await consensus.CatchUpWithPeersAsync(cancellationToken);

        // Peers of v1.1.6 cannot be asked. They send their changes by themselves.
        while (consensus.IsFetching)
            await Task.Delay(FetchPollInterval, timeProvider, cancellationToken);
        var isEmpty = consensus.State.Totals.Sequence == 0;
        var hasMetOthers = await HasMetOthersAsync(cancellationToken);
        if (contact == PeerContact.None)
        {
            var hasJoined = !isEmpty && (hasMetOthers || !await network.NamesPeers.WaitAsync(cancellationToken));
            return hasJoined ? PinsetSource.Local : PinsetSource.NotJoined;
        }

        _hasCaughtUp = !isEmpty && (consensus.HasExplicitPeerset || hasMetOthers);
        return !isEmpty && hasMetOthers ? GetSourceInCluster() : PinsetSource.Local;
    }

    /// <summary>Returns whether nothing tells this peer of a pinset that is more complete than its own.</summary>
    public async Task<bool> StandsAloneAsync(CancellationToken cancellationToken) =>
        !await network.NamesPeers.WaitAsync(cancellationToken) && !consensus.AwaitsOlderChanges();

    private PinsetSource GetSourceInCluster() => consensus.AwaitsOlderChanges() ? PinsetSource.Local : PinsetSource.Cluster;

    /// <summary>A drained peer is no member any more, but its order shows that it was one.</summary>
    private async Task<bool> HasMetOthersAsync(CancellationToken cancellationToken)
    {
        var members = (await known.GetQuorumAsync(cancellationToken)).Members;
        var drained = consensus.State.Jobs.All.Where(static job => job.Type == ClusterJobType.Drain).Select(static job => job.Peer);
        return members.Concat(drained).Any(peer => peer != localPeer.Id);
    }
}
