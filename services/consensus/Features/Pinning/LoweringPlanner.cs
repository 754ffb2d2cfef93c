using Cluster.Consensus.Allocation;
using Cluster.Consensus.Clients;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Chooses the holders that stay when a user lowers the replication factor: those with good copies. If too few of them have one, others
/// that may have one stay as leaving peers until a second write, because v1.1.6 releases a copy at once. Thread-safe.
/// </summary>
public sealed class LoweringPlanner(
    IPinAllocator allocator, Func<PeerId, IPinTracker> getTracker, TimeProvider timeProvider, ILogger logger)
{
    private const int MaxAlternatives = 32;

    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);

    private enum Copy
    {
        Good,
        Unknown,
        Missing,
    }

    /// <summary>Returns the pin to commit in place of one that was planned by metrics alone.</summary>
    public async Task<Pin> PlanAsync(Pin planned, Pin stored, CancellationToken cancellationToken)
    {
        PeerId[] chosen = [.. planned.Allocations!.Except(planned.LeavingPeers)];
        var copies = (await RequestAsync(planned.Cid, chosen, cancellationToken)).ToDictionary();
        if (chosen.All(IsGood))
            return planned;

        var metrics = allocator.GetMetrics();
        PeerId[] others = [.. (stored.IsOnAllPeers ? metrics.Peers : stored.Allocations!)
            .Except(planned.Allocations!).Where(allocator.IsEligible).Take(MaxAlternatives)];
        foreach (var (peer, copy) in await RequestAsync(planned.Cid, others, cancellationToken))
            copies[peer] = copy;
        var kept = planned.Options.UserAllocations?.Any(chosen.Contains) == true
            ? chosen
            : Allocator.Keep([.. chosen, .. others.Where(IsGood)], chosen.Length, metrics, IsGood);
        if (!kept.Except(chosen).All(peer => allocator.GetRule(planned).Admits(peer, kept)))
            kept = chosen;

        var lacking = planned.Options.Replication.Minimum - kept.Count(IsGood);
        PeerId[] dropped = [.. chosen.Concat(others).Except(kept)];
        PeerId[] sources = [.. dropped.Where(IsGood).Take(lacking)];
        var unknown = sources.Length < lacking ? dropped.Where(peer => copies[peer] == Copy.Unknown) : [];
        PeerId[] leaving = [.. planned.LeavingPeers, .. sources, .. unknown];
        return planned with { Allocations = [.. kept, .. leaving], LeavingPeers = leaving };

        bool IsGood(PeerId peer) => copies[peer] == Copy.Good;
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
                    V1.TrackerStatus.Pinned => Copy.Good,
                    V1.TrackerStatus.ClusterError => Copy.Unknown,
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
