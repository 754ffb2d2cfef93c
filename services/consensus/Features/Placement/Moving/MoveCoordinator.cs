using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Selects the one peer that plans moves, so that the limit for each receiver and the sums of a rebalance hold for the whole cluster.
/// The highest rank wins, then the Raft leader, then the lowest ID. Two coordinators only waste transfers. Thread-safe.
/// </summary>
public sealed class MoveCoordinator(
    PeerId localPeer, IConsensus consensus, PlacementReader placement, IMovePeers movePeers, ClusterOptions options,
    TimeProvider timeProvider, Readiness readiness)
{
    // The ranks are sent to other peers. A peer ranks higher for each kind of move that it makes unasked.
    private const byte CannotAct = 0;
    private const byte BaseRank = 1;
    private const byte RebalanceBonus = 1;
    private const byte RepairBonus = 2;

    /// <summary>The response to an untrusted peer, whose writes would not be accepted. It outranks every caller.</summary>
    private const byte Veto = byte.MaxValue;

    private static readonly TimeSpan ResultTtl = TimeSpan.FromSeconds(5);

    /// <summary>
    /// An election costs calls to other peers. While nothing is to be moved, only a rank that a restart has changed can make it outdated,
    /// because a peer that comes or goes causes a new one.
    /// </summary>
    private static readonly TimeSpan IdleResultTtl = TimeSpan.FromMinutes(2);

    private volatile Election? _last;

    /// <summary>Returns the rank of the local peer, as it is told to a caller.</summary>
    public byte GetRank(PeerId caller)
    {
        if (options.FollowerMode || !readiness.IsReady)
            return CannotAct;
        if (caller != localPeer && !consensus.IsTrusted(caller))
            return Veto;
        return (byte)(BaseRank + (options.DisableRepinning ? 0 : RepairBonus) + (options.AutoRebalance ? RebalanceBonus : 0));
    }

    /// <summary>Returns whether the local peer coordinates.</summary>
    public Task<bool> IsLocalAsync(CancellationToken cancellationToken) => IsLocalAsync(isIdle: false, cancellationToken);

    /// <inheritdoc cref="IsLocalAsync(CancellationToken)"/>
    /// <param name="isIdle">Whether the caller knows of no job, move or missing holder.</param>
    /// <param name="cancellationToken">Cancels the calls to other peers.</param>
    public async Task<bool> IsLocalAsync(bool isIdle, CancellationToken cancellationToken)
    {
        var rank = GetRank(localPeer);
        if (rank == CannotAct || !consensus.IsMember(localPeer))
            return false;
        var candidates = GetCandidates();
        var ttl = isIdle ? IdleResultTtl : ResultTtl;
        if (_last is { } last && last.Candidates.SequenceEqual(candidates) && timeProvider.GetElapsedTime(last.DecidedAt) < ttl)
            return last.IsWon;

        var isWon = await WinsAsync(candidates, rank, cancellationToken);
        _last = new Election(candidates, timeProvider.GetTimestamp(), isWon);
        return isWon;
    }

    /// <summary>Returns the peers that could coordinate, in the order in which they win at equal rank.</summary>
    private PeerId[] GetCandidates()
    {
        var leader = consensus.Leader;
        return
        [
            .. placement.GetLivePeers().Where(peer => peer == localPeer || (consensus.IsTrusted(peer) && consensus.IsMember(peer)))
                .OrderByDescending(peer => peer == leader).ThenBy(static peer => peer),
        ];
    }

    private async Task<bool> WinsAsync(PeerId[] candidates, byte localRank, CancellationToken cancellationToken)
    {
        // Most peers lose to the first candidate, and need to ask no other.
        if (await BeatsLocalPeerAsync(candidates[0]))
            return false;
        var defeats = await Task.WhenAll(candidates.Skip(1).Select(BeatsLocalPeerAsync));
        return !defeats.Contains(true);

        async Task<bool> BeatsLocalPeerAsync(PeerId rival)
        {
            if (rival == localPeer)
                return false;
            var rank = await movePeers.GetRankAsync(rival, cancellationToken);
            var winsTies = Array.IndexOf(candidates, rival) < Array.IndexOf(candidates, localPeer);
            return rank > localRank || (rank == localRank && winsTies);
        }
    }

    private sealed record Election(PeerId[] Candidates, long DecidedAt, bool IsWon);
}
