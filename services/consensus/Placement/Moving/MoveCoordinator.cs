using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Selects the one peer that plans moves, so that the limit for each receiver and the sums of a rebalance hold for the whole cluster.
/// The highest rank wins, then the Raft leader, then the lowest ID. Two coordinators only waste transfers. Thread-safe.
/// </summary>
public sealed class MoveCoordinator(PlacementContext context, Readiness readiness)
{
    private const byte MaxRank = 4;

    /// <summary>The response to an untrusted peer, whose writes would not be accepted.</summary>
    private const byte Veto = byte.MaxValue;

    private static readonly TimeSpan ResultTtl = TimeSpan.FromSeconds(5);

    private volatile Election? _last;

    /// <summary>Returns the claim of the local peer: 0 if it cannot act, and more for each kind of move that it makes unasked.</summary>
    public byte GetRank(PeerId caller)
    {
        var options = context.Options;
        if (options.FollowerMode || !readiness.IsReady)
            return 0;
        return caller != context.LocalPeer && !context.Consensus.IsTrusted(caller)
            ? Veto
            : (byte)(MaxRank - (options.DisableRepinning ? 2 : 0) - (options.AutoRebalance ? 0 : 1));
    }

    /// <summary>Returns whether the local peer coordinates.</summary>
    public async Task<bool> IsLocalAsync(CancellationToken cancellationToken)
    {
        var (consensus, local) = (context.Consensus, context.LocalPeer);
        var leader = consensus.Leader;
        var rank = GetRank(local);
        if (rank == 0 || !consensus.IsMember(local))
            return false;
        PeerId[] peers =
        [
            .. context.GetLivePeers().Where(peer => peer == local || (consensus.IsTrusted(peer) && consensus.IsMember(peer)))
                .OrderByDescending(peer => peer == leader).ThenBy(static peer => peer),
        ];
        if (_last is { } last && last.Peers.SequenceEqual(peers) && context.Time.GetElapsedTime(last.At) < ResultTtl)
            return last.IsLocal;

        // Most peers lose to the first one, and need no further request.
        var position = Array.IndexOf(peers, local);
        var wins = !await IsOutrankedAsync(0)
            && !(await Task.WhenAll(Enumerable.Range(1, peers.Length - 1).Select(IsOutrankedAsync))).Contains(true);
        _last = new Election(peers, context.Time.GetTimestamp(), wins);
        return wins;

        async Task<bool> IsOutrankedAsync(int i) =>
            i != position && await context.Peers.GetRankAsync(peers[i], cancellationToken) >= (i < position ? rank : rank + 1);
    }

    private sealed record Election(PeerId[] Peers, long At, bool IsLocal);
}
