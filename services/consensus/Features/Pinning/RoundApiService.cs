using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>The contract <c>RoundService</c>.</summary>
public sealed class RoundApiService(
    IConsensus consensus, MajorityClock members, KnownMembers known, ClusterOptions options, TimeProvider timeProvider)
    : V1.RoundService.RoundServiceBase
{
    /// <summary>After a longer time without a round, a missing member may have been back unnoticed.</summary>
    private static readonly TimeSpan MaxGap = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();

    /// <summary>Since when each member has missed all rounds. One that sends pings but cannot be called must not block forever.</summary>
    private Dictionary<PeerId, long> _missingSince = [];
    private long _lastRound;

    /// <inheritdoc/>
    public override Task<V1.MakeRoundResponse> MakeRound(V1.MakeRoundRequest request, ServerCallContext context) =>
        MakeRoundAsync(context.CancellationToken);

    public async Task<V1.MakeRoundResponse> MakeRoundAsync(CancellationToken cancellationToken)
    {
        // No peer relies on the copy of an ordinary follower. In Raft mode, the leader has every acknowledged change.
        if ((options.FollowerMode && !options.PinOnlyOnUntrustedPeers) || await consensus.SynchronizeAsync(cancellationToken))
            return new() { HasMajority = true };

        var (quorum, merged) = await members.MergeAllAsync(cancellationToken);
        var response = new V1.MakeRoundResponse { HasMajority = quorum.IsReachedBy(merged), Calls = (uint)Math.Max(0, merged.Count - 1) };
        lock (_lock)
        {
            if (!response.HasMajority || timeProvider.GetElapsedTime(_lastRound) > MaxGap)
                _missingSince.Clear();
            _lastRound = timeProvider.GetTimestamp();
            _missingSince = quorum.Members.Except(merged)
                .ToDictionary(static peer => peer, peer => _missingSince.GetValueOrDefault(peer, _lastRound));
            foreach (var (peer, since) in _missingSince)
            {
                var seconds = Math.Max(timeProvider.GetElapsedTime(since).TotalSeconds, known.GetAbsence(peer).TotalSeconds);
                response.Missing.Add(new V1.MakeRoundResponse.Types.Member { Peer = peer.ToByteString(), SilentSeconds = (ulong)seconds });
            }
        }

        return response;
    }
}
