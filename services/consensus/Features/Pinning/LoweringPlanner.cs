using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Chooses the holders that stay when a user lowers the replication factor: those whose copies <see cref="RelianceRule"/> accepts. If they
/// are too few, others that may have a copy stay as leaving peers until a second write, because v1.1.6 and followers release a copy at
/// once. Thread-safe.
/// </summary>
public sealed class LoweringPlanner(
    IPinAllocator allocator, Func<PeerId, IPinTracker> getTracker, TimeProvider timeProvider, ILogger logger)
{
    private const int MaxAlternatives = 32;

    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);

    private enum Copy
    {
        Good,

        /// <summary>The holder has or had a copy that cannot be relied on.</summary>
        Doubtful,
        Unknown,
        Missing,
    }

    /// <summary>Returns the facts about a peer that reports a good copy.</summary>
    public Func<PeerId, CopyEvidence> GetEvidence { get; init; } = static _ => new(CopyState.Good);

    /// <summary>Returns the pin to commit in place of one that was planned by metrics alone.</summary>
    public async Task<Pin> PlanAsync(Pin planned, Pin stored, CancellationToken cancellationToken)
    {
        PeerId[] chosen = [.. planned.Allocations!.Except(planned.LeavingPeers)];
        var copies = (await RequestAsync(planned.Cid, chosen, cancellationToken)).ToDictionary();
        if (chosen.All(IsGood))
            return planned;

        var metrics = allocator.GetMetrics();
        var holders = stored.IsOnAllPeers ? metrics.Peers.Where(allocator.IsEligible) : stored.Allocations!;
        PeerId[] others = [.. holders.Except(planned.Allocations!).Take(MaxAlternatives)];
        foreach (var (peer, copy) in await RequestAsync(planned.Cid, others, cancellationToken))
            copies[peer] = copy;
        var kept = planned.Options.UserAllocations?.Any(chosen.Contains) == true
            ? chosen
            : Allocator.Keep([.. chosen, .. others.Where(IsGood).Where(allocator.IsEligible)], chosen.Length, metrics, IsGood);
        if (!kept.Except(chosen).All(peer => allocator.GetRule(planned).Admits(peer, kept)))
            kept = chosen;

        var lacking = planned.Options.Replication.Minimum - kept.Count(IsGood);
        PeerId[] dropped = [.. chosen.Concat(others).Except(kept)];
        PeerId[] sources = [.. dropped.Where(IsGood).Take(lacking)];
        var unknown = sources.Length < lacking ? dropped.Where(MayHaveCopy) : [];
        PeerId[] leaving = [.. planned.LeavingPeers, .. sources, .. unknown];
        return planned with { Allocations = [.. kept, .. leaving], LeavingPeers = leaving };

        bool IsGood(PeerId peer) => copies[peer] == Copy.Good;

        bool MayHaveCopy(PeerId peer) => copies[peer] == Copy.Doubtful || (copies[peer] == Copy.Unknown && allocator.IsEligible(peer));
    }

    private async Task<(PeerId Peer, Copy Copy)[]> RequestAsync(Cid cid, PeerId[] peers, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(StatusTimeout, timeProvider, cancellationToken);
        return await Task.WhenAll(peers.Select(async peer =>
        {
            try
            {
                var info = await getTracker(peer).StatusAsync(cid, 0, deadline.Token);
                return (peer, info.Status switch
                {
                    V1.TrackerStatus.Pinned => RelianceRule.Accepts(GetEvidence(peer)) ? Copy.Good : Copy.Doubtful,
                    V1.TrackerStatus.ClusterError => Copy.Unknown,

                    // A follower that has failed a sample has had a copy. Without it in the record, a lost pin would look like a new one.
                    _ when GetEvidence(peer).IsUntrusted && !allocator.IsEligible(peer) => Copy.Doubtful,
                    _ => Copy.Missing,
                });
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                PinningLog.CopyUnknown(logger, peer, cid, error.Message);
                return (peer, Copy.Unknown);
            }
        }));
    }
}
