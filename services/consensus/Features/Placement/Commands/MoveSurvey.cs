using Cluster.Consensus.Census;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>Reports the work that is left of a drain, a repair, a rebalance or one move. It moves nothing. Thread-safe.</summary>
public sealed class MoveSurvey(
    IConsensus consensus, MetricCache metrics, ICopyCensus census, StopCheckFactory stopChecks, PlacementReader placement,
    IMovePeers movePeers, IUnreportedUploads uploads, TimeProvider timeProvider)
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
        var drain = CreateDrainRule(peer, job);
        var options = new StopCheckOptions
        {
            IsDrain = true,
            NeedsHash = drain.NeedsHash,
            RequestsHashes = job is not null,
            NeedsReleaseDelay = pin => !drain.IsLater(pin),
            Waited = timeProvider.GetUtcNow() - drain.Since,
            HashTimeout = HashTimeout,
        };
        return WalkDrainAsync(drain, new CensusQuery { Leaving = [peer] }, options, cancellationToken);
    }

    /// <summary>Reports only the moves of a drain, for a departure that checks the remaining copies afterwards.</summary>
    public Task<V1.MoveReport> SurveyDepartureAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var drain = CreateDrainRule(peer, placement.FindJob(ClusterJobType.Drain, peer));
        var query = new CensusQuery { Leaving = [peer], LosesIpfsDaemons = false };
        return WalkDrainAsync(drain, query, new StopCheckOptions { NeedsHash = static _ => false }, cancellationToken);
    }

    /// <summary>Reports the moves that a repair would make now, and the copies that are still missing.</summary>
    public Task<V1.MoveReport> SurveyRepairAsync(CancellationToken cancellationToken)
    {
        var faultyPins = new CensusQuery { Filter = static count => count.HasFault || count.BreaksRule || count.Good < count.Needed };
        return WalkRepairAsync(faultyPins, isInForce: placement.FindJob(ClusterJobType.Repair) is not null, cancellationToken);
    }

    /// <summary>Reports what is left of an automatic repair. The first copies of new pins are no part of it.</summary>
    public Task<V1.MoveReport> SurveyAutomaticRepairAsync(CancellationToken cancellationToken)
    {
        var faultyPins = new CensusQuery { Filter = static count => count.HasFault || count.AwaitsReplacement };
        return WalkRepairAsync(faultyPins, isInForce: false, cancellationToken);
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

        await AddMovesInProgressAsync(report, view, cancellationToken);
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

    /// <summary>Reports only the moves that have started, which are all that is left of a rebalance after its job.</summary>
    public async Task<V1.MoveReport> SurveyMovesInProgressAsync(CancellationToken cancellationToken)
    {
        var report = new MoveReportBuilder(census, isInForce: false);
        await AddMovesInProgressAsync(report, placement.CreateView(), cancellationToken);
        return await report.BuildAsync(isOpen: false, cancellationToken);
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

    /// <summary>Without a job, the survey tells what a drain that began now would have to do.</summary>
    private DrainRule CreateDrainRule(PeerId peer, ClusterJob? job) =>
        new(peer, job?.Since ?? timeProvider.GetUtcNow()) { SilentSince = metrics.GetSilentSince(peer) };

    private async Task<V1.MoveReport> WalkRepairAsync(CensusQuery query, bool isInForce, CancellationToken cancellationToken)
    {
        var view = placement.CreateView() with { Repairs = true };
        var (report, tally) = (new MoveReportBuilder(census, isInForce), new OutageTally(view));
        var sizer = new MoveSizer(census, (pin, status, _) =>
        {
            report.Add(pin, status);
            tally.Add(pin, status);
        });
        await census.TakeAsync(query, pin => sizer.AddAsync(pin, GetStatus, StopRisk.None, cancellationToken), cancellationToken);
        await sizer.FlushAsync(cancellationToken);
        var result = await report.BuildAsync(isInForce, cancellationToken);
        result.Outages.Add(tally.Outages);
        return result;

        MoveStatus GetStatus(PinCensus pin) => MoveStatus.FromRepair(pin, view);
    }

    private async Task<V1.MoveReport> WalkDrainAsync(
        DrainRule drain, CensusQuery query, StopCheckOptions options, CancellationToken cancellationToken)
    {
        var present = placement.CreateView();
        var drained = present with { Draining = [.. present.Draining, drain.Peer] };
        var isSilent = !metrics.IsServing(drain.Peer);
        var report = new MoveReportBuilder(census, isInForce: present.Draining.Contains(drain.Peer));

        // These come first, because they bring the records of the other uploads into the pinset. Without a job, new ones keep coming.
        var awaitsUploads = !isSilent && present.Draining.Contains(drain.Peer);
        var hadUploads = awaitsUploads && await uploads.HasOpenAsync(drain.Peer, cancellationToken);
        var unreported = isSilent ? [] : await uploads.FindAsync(drain.Peer, cancellationToken);
        Array.ForEach(unreported ?? [], report.AddBlocked);
        var sizer = new MoveSizer(census, (pin, status, risk) => report.Add(pin, status, isLastCopy: risk == StopRisk.LastCopy));
        var summary = await stopChecks.Create(options).WalkAsync(query, Visit, cancellationToken);
        await sizer.FlushAsync(cancellationToken);

        // The peer may have heard of its drain only during the census, and has accepted uploads until then.
        if (hadUploads || (awaitsUploads && await uploads.HasOpenAsync(drain.Peer, cancellationToken)))
            report.AddOpenUploads();
        if (summary.LosesPinset)
            report.AddBlocked(ByteString.Empty, "no other trusted peer that stays has confirmed the pinset; start or add one");

        // A peer that lags may retain copies that it has not reported. So may one that has failed while its last ping is still valid.
        var presence = summary.Peers.FirstOrDefault(each => each.Peer == drain.Peer)?.Presence;
        var isLagging = presence == PeerPresence.Lagging || (!isSilent && presence is PeerPresence.Unreachable or PeerPresence.IpfsDown);
        return await report.BuildAsync(isOpen: isLagging || unreported is not [] || summary.LosesPinset, cancellationToken);

        ValueTask<bool> Visit(PinCensus pin, StopRisk risk) =>
            sizer.AddAsync(pin, each => drain.GetStatus(each, risk, isSilent, drained), risk, cancellationToken);
    }

    private async Task AddMovesInProgressAsync(MoveReportBuilder report, PlacementView view, CancellationToken cancellationToken)
    {
        byte[] cursor = [];
        do
        {
            var page = ReadMovingPins(cursor);
            foreach (var pin in (await census.CountAsync(page.Cids, cancellationToken)).Values)
                report.Add(pin, MoveStatus.FromMove(pin, view));
            cursor = page.Cursor;
        }
        while (cursor.Length > 0);
    }

    private IndexPage ReadMovingPins(byte[] cursor)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        using var moving = snapshot.Moving(cursor);
        return IndexPage.Read(moving, static _ => true);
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
