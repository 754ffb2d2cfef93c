using Cluster.Consensus.Metrics;
using Cluster.Consensus.Placement;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Cluster.Model;
using Google.Protobuf.WellKnownTypes;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Says for each absent peer of an overview what the repair of its copies does or waits for. Does no I/O. Thread-safe.</summary>
internal sealed class RepairOutlook(FaultClock faults, MetricCache metrics, ClusterOptions options, TimeProvider timeProvider)
{
    /// <summary>Completes the problems of an overview.</summary>
    /// <param name="overview">It has its counts, jobs and problems.</param>
    /// <param name="survey">The latest survey of a repair; null if there is none.</param>
    public void AddTo(Overview overview, V1.MoveReport? survey)
    {
        foreach (var problem in overview.Problems.Where(static problem => problem.Type is ProblemType.PeerAway or ProblemType.IpfsDown))
            problem.Repairs.Add(overview.Follower ? [] : Describe(overview, problem, survey));
    }

    private RepairStatus[] Describe(Overview overview, Problem problem, V1.MoveReport? survey)
    {
        if (overview.Problems.Any(static each => each.Type == ProblemType.NoMajority))
            return [new() { State = RepairState.NoMajority }];
        if (overview.Pins is not { } pins || overview.CountOutdated)
            return [];

        // A survey that does not know the peer's copies is older than the outage.
        var outages = survey?.Outages.Where(outage => ApiFields.FormatPeer(outage.Peer) == problem.Peer.Id).ToList() ?? [];
        var isAnyShort = pins.Degraded + pins.Unavailable > 0;
        if (isAnyShort && (survey is null || (outages.Count == 0 && problem.Count > 0)))
            return [];
        outages.RemoveAll(outage => outage.State == RepairState.Unneeded || !isAnyShort);
        if (outages.Count == 0)
            return [new() { State = pins.LastCopy > 0 ? RepairState.LastCopy : RepairState.Unneeded }];

        var waits = outages.Select(outage => (Wait: FindWait(overview, problem, outage.State), outage.Pins));
        return
        [
            .. waits.GroupBy(static each => each.Wait.State).OrderBy(static group => group.Key).Select(static group => new RepairStatus
            {
                State = group.Key,
                Pins = group.Sum(static each => each.Pins),
                WaitEndTime = group.First().Wait.End,
            }),
        ];
    }

    /// <summary>A survey plans as if the repair were due, so this adds what holds it back.</summary>
    private (RepairState State, Timestamp? End) FindWait(Overview overview, Problem problem, RepairState planned)
    {
        var maintenanceEnd = overview.Peers.FirstOrDefault(peer => peer.Id == problem.Peer.Id)?.MaintenanceEndTime;
        if (maintenanceEnd is not null && planned is not (RepairState.NoSource or RepairState.Copying))
            return (RepairState.Maintenance, maintenanceEnd);
        if (planned != RepairState.Queued || overview.Jobs.Any(static job => job is { Type: JobType.Repair, Automatic: false }))
            return (planned, null);
        if (options.DisableRepinning)
            return (RepairState.Off, null);
        var left = GetTimeLeft(PeerId.Parse(problem.Peer.Id), isSilent: problem.Type == ProblemType.PeerAway);
        return left > TimeSpan.Zero ? (RepairState.Delayed, (timeProvider.GetUtcNow() + left).ToTimestamp()) : (planned, null);
    }

    private TimeSpan GetTimeLeft(PeerId peer, bool isSilent)
    {
        var now = GoTime.Now(timeProvider).UnixNanoseconds;
        var pingLeft = TimeSpan.FromTicks(((metrics.Find(peer, "ping")?.Expire ?? now) - now) / TimeSpan.NanosecondsPerTick);
        return faults.GetTimeLeft(peer, isSilent ? pingLeft : null, expectsAlert: metrics.GetLastSeen().ContainsKey(peer));
    }
}
