using Cluster.Consensus.Census;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>Reports the work that is left of a drain, a repair, a rebalance or one move. It moves nothing. Thread-safe.</summary>
public sealed class MoveSurvey(
    IConsensus consensus, MetricCache metrics, ICopyCensus census, StopCheckFactory stopChecks, PlacementReader placement,
    IMovePeers movePeers, TimeProvider timeProvider)
{
    /// <summary>Time for the hashes of the newest pins, without which a drain would never be complete under steady ingest.</summary>
    private static readonly TimeSpan HashTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Reports on the drain of a peer, also if none is in force. If one is, other peers are asked to hash their copies of the pins that
    /// are on all peers, because no move does that for those pins.
    /// </summary>
    public Task<V1.MoveReport> SurveyDrainAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var job = placement.FindJob(ClusterJobType.Drain, peer);
        var since = job?.Since ?? timeProvider.GetUtcNow();
        var options = new StopCheckOptions
        {
            NeedsHash = NeedsHash,
            RequestsHashes = job is not null,
            NeedsReleaseDelay = pin => !IsLater(pin, since),
            Waited = timeProvider.GetUtcNow() - since,
            HashTimeout = HashTimeout,
        };
        return SurveyDrainAsync(new CensusQuery { Leaving = [peer] }, options, since, cancellationToken);

        // A drain stays in force after its machine is gone. The pins that are added then need no hash for its sake.
        bool NeedsHash(PinCensus pin) => pin.Pin.IsOnAllPeers
            ? !(IsLater(pin.Pin, since) && pin.GetCopy(peer).State == CopyState.Absent)
            : !pin.Count.IsOnLeaving && !IsLater(pin.Pin, since);
    }

    /// <summary>Reports only the moves of a drain, for a departure that checks the remaining copies afterwards.</summary>
    public Task<V1.MoveReport> SurveyDepartureAsync(PeerId peer, CancellationToken cancellationToken) => SurveyDrainAsync(
        new CensusQuery { Leaving = [peer], LosesIpfsDaemons = false },
        new StopCheckOptions { NeedsHash = static _ => false },
        placement.FindJob(ClusterJobType.Drain, peer)?.Since ?? timeProvider.GetUtcNow(),
        cancellationToken);

    /// <summary>Reports the moves that a repair would make now, and the copies that are still missing.</summary>
    public async Task<V1.MoveReport> SurveyRepairAsync(CancellationToken cancellationToken)
    {
        var view = placement.CreateView() with { Repairs = true };
        var isInForce = placement.FindJob(ClusterJobType.Repair) is not null;
        var report = new MoveReportBuilder(census, isInForce);
        var query = new CensusQuery { Filter = static count => count.HasFault || count.Good < count.Needed };
        await WalkAsync(query, report, pin => MoveStatus.FromRepair(pin, view), cancellationToken);
        return await report.BuildAsync(isInForce, cancellationToken);
    }

    /// <summary>Reports the moves of one pass of a rebalance, and all moves in progress.</summary>
    public async Task<V1.MoveReport> SurveyRebalanceAsync(CancellationToken cancellationToken)
    {
        var view = placement.CreateView();
        var isInForce = placement.FindJob(ClusterJobType.Rebalance) is not null;
        var report = new MoveReportBuilder(census, isInForce);
        var pass = new RebalancePass(consensus, census, placement, movePeers);
        while (!pass.IsCompleted)
        {
            foreach (var move in await pass.ReadAsync(view, cancellationToken))
                report.Add(move.Write.Stored, new MoveStatus(MoveStage.Queued, move), move.Size);
        }

        byte[] cursor = [];
        do
        {
            IndexPage page;
            using (var snapshot = consensus.State.CreateSnapshot())
            using (var moving = snapshot.Moving(cursor))
                page = IndexPage.Read(moving, static _ => true);
            foreach (var pin in (await census.CountAsync(page.Cids, cancellationToken)).Values)
                report.Add(pin, MoveStatus.FromMove(pin, view));
            cursor = page.Cursor;
        }
        while (cursor.Length > 0);

        var result = await report.BuildAsync(isInForce, cancellationToken);
        result.Peers.Add(pass.Usage.Select(usage => new V1.MoveReport.Types.Usage
        {
            Peer = usage.Peer.ToByteString(),
            Capacity = usage.Capacity,
            Used = usage.Used,
            Planned = pass.Planner.GetUsage(usage.Peer).Used,
        }));
        return result;
    }

    /// <summary>Reports on the move of one pin.</summary>
    public async Task<V1.MoveReport> SurveyPinsAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var view = placement.CreateView();
        var report = new MoveReportBuilder(census, isInForce: true);
        foreach (var chunk in cids.Chunk(Contracts.CopyLimits.MaxCids))
            await WalkAsync(new CensusQuery { Cids = chunk }, report, pin => MoveStatus.FromMove(pin, view), cancellationToken);
        return await report.BuildAsync(isOpen: false, cancellationToken);
    }

    private static bool IsLater(Pin pin, DateTimeOffset since) => pin.Timestamp.UnixSeconds > since.ToUnixTimeSeconds();

    private async Task<V1.MoveReport> SurveyDrainAsync(
        CensusQuery query, StopCheckOptions options, DateTimeOffset since, CancellationToken cancellationToken)
    {
        var peer = query.Leaving.Single();
        var present = placement.CreateView();
        var view = present with { Draining = [.. present.Draining, peer] };
        var isSilent = !metrics.IsServing(peer);
        var report = new MoveReportBuilder(census, present.Draining.Contains(peer));
        var summary = await stopChecks.Create(options).WalkAsync(query, Visit, cancellationToken);

        // A peer that lags may retain copies that it has not reported.
        var isLagging = summary.Peers.Any(each => each.Peer == peer && each.Presence == PeerPresence.Lagging);
        return await report.BuildAsync(isOpen: isLagging, cancellationToken);

        ValueTask<bool> Visit(PinCensus pin, StopRisk risk)
        {
            report.Add(pin, GetStatus(pin, risk), isLastCopy: risk == StopRisk.LastCopy);
            return new(true);
        }

        MoveStatus GetStatus(PinCensus pin, StopRisk risk)
        {
            if (risk == StopRisk.LastCopy && isSilent && pin.Count is { Good: 0, Health: not PinHealth.Pending })
                return MoveStatus.FromSilence(peer);

            // The peer has not told whether it retains this pin. While it is up, that is a matter of time, and a later pin of other peers
            // does not hold the drain up: under steady ingest there would always be one.
            if (risk == StopRisk.LastCopy && !pin.Count.IsOnLeaving)
                return IsLater(pin.Pin, since) && !isSilent ? MoveStatus.Completed : new(MoveStage.Releasing);

            // For the same reason, a later pin on all peers needs only one other copy.
            if (risk == StopRisk.None && pin.Pin.IsOnAllPeers && IsLater(pin.Pin, since))
                return MoveStatus.Completed;
            return MoveStatus.FromDrain(pin, risk, peer, view);
        }
    }

    private Task<CensusSummary> WalkAsync(
        CensusQuery query, MoveReportBuilder report, Func<PinCensus, MoveStatus> getStatus, CancellationToken cancellationToken)
    {
        return census.TakeAsync(query, Visit, cancellationToken);

        ValueTask<bool> Visit(PinCensus pin)
        {
            report.Add(pin, getStatus(pin));
            return new(true);
        }
    }
}
