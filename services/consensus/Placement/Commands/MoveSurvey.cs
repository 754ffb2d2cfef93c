using Cluster.Consensus.Census;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>Reports the work that is left of a drain, a repair, a rebalance or one move. It changes nothing. Thread-safe.</summary>
public sealed class MoveSurvey(PlacementContext context)
{
    /// <summary>Reports on the drain of a peer, also if none is ordered.</summary>
    public async Task<V1.MoveReport> SurveyDrainAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var present = context.CreateView();
        var view = present with { Draining = [.. present.Draining, peer] };
        var report = new MoveReportBuilder(context, present.Draining.Contains(peer));
        var since = (context.FindMark(MarkType.Drain, peer)?.Since ?? context.Time.GetUtcNow()).ToUnixTimeSeconds();
        var query = new CensusQuery { Leaving = [peer], Filter = static count => count.IsOnLeaving || count.LosesLastCopy };
        var mayHoldLastCopy = false;
        var summary = await WalkAsync(query, report, GetStatus, cancellationToken);

        // A peer that lags may retain copies that it has not reported.
        var isLagging = summary.Peers.Any(each => each.Peer == peer && each.Presence == PeerPresence.Lagging);
        return await report.BuildAsync(isOpen: isLagging || mayHoldLastCopy, cancellationToken);

        // Under steady ingest some peer is always fetching. A later pin on all peers counts only while this peer alone has it,
        // and a later pin of other peers only once this peer has found a copy of it.
        MoveStatus GetStatus(PinCensus pin)
        {
            var isLater = pin.Pin.Timestamp.UnixSeconds > since;
            mayHoldLastCopy |= !pin.Count.IsOnLeaving && !isLater;
            return pin.Pin.IsOnAllPeers && isLater && pin.Count is { Good: 0 } or { GoodElsewhere: > 0 }
                ? new(MoveStage.Completed)
                : MoveStatus.FromDrain(pin, peer, view);
        }
    }

    /// <summary>Reports the moves that a repair would make now, and the copies that are still missing.</summary>
    public async Task<V1.MoveReport> SurveyRepairAsync(CancellationToken cancellationToken)
    {
        var view = context.CreateView() with { Repairs = true };
        var isOrdered = context.FindMark(MarkType.Repair) is not null;
        var report = new MoveReportBuilder(context, isOrdered);
        var query = new CensusQuery { Filter = static count => count.HasFault || count.Good < count.Needed };
        await WalkAsync(query, report, pin => MoveStatus.FromRepair(pin, view), cancellationToken);
        return await report.BuildAsync(isOrdered, cancellationToken);
    }

    /// <summary>Reports the moves of one pass of a rebalance, and all moves in progress.</summary>
    public async Task<V1.MoveReport> SurveyRebalanceAsync(CancellationToken cancellationToken)
    {
        var view = context.CreateView();
        var isOrdered = context.FindMark(MarkType.Rebalance) is not null;
        var report = new MoveReportBuilder(context, isOrdered);
        var pass = new RebalancePass(context);
        while (!pass.IsCompleted)
        {
            foreach (var move in await pass.ReadAsync(view, cancellationToken))
                report.Add(move.Write.Stored, new MoveStatus(MoveStage.Queued, move), move.Size);
        }

        byte[] cursor = [];
        do
        {
            IndexPage page;
            using (var snapshot = context.Consensus.State.CreateSnapshot())
            using (var moving = snapshot.Moving(cursor))
                page = IndexPage.Read(moving, static _ => true);
            foreach (var pin in (await context.CountAsync(page.Cids, cancellationToken)).Values)
                report.Add(pin, MoveStatus.FromMove(pin, view));
            cursor = page.Cursor;
        }
        while (cursor.Length > 0);

        var result = await report.BuildAsync(isOrdered, cancellationToken);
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
    public async Task<V1.MoveReport> SurveyPinAsync(Cid cid, CancellationToken cancellationToken)
    {
        var view = context.CreateView();
        var report = new MoveReportBuilder(context, isOrdered: true);
        await WalkAsync(new CensusQuery { Cids = [cid] }, report, pin => MoveStatus.FromMove(pin, view), cancellationToken);
        return await report.BuildAsync(isOpen: false, cancellationToken);
    }

    private Task<CensusSummary> WalkAsync(
        CensusQuery query, MoveReportBuilder report, Func<PinCensus, MoveStatus> getStatus, CancellationToken cancellationToken)
    {
        return context.Census.TakeAsync(query, Visit, cancellationToken);

        ValueTask<bool> Visit(PinCensus pin)
        {
            report.Add(pin, getStatus(pin));
            return new(true);
        }
    }
}
