using Cluster.Consensus.Allocation;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>
/// Merges the local pinset with the exceptions of all peers. Each report reflects a pinset between two local snapshots: it includes the
/// first, and the second includes it. A copy that is not listed is good only if both snapshots allocate it.
/// </summary>
public sealed class CopyCensus(
    IConsensus consensus, ICopyReportSource source, MetricCache metrics, ClusterOptions options, TimeProvider timeProvider) : ICopyCensus
{
    /// <inheritdoc/>
    public async Task<CensusSummary> TakeAsync(
        CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken)
    {
        CopyLimits.ThrowIfTooMany(query.Cids?.Count ?? 0);
        var cids = query.Cids?.Where(cid => cid.Bytes.SequenceCompareTo(query.After.Bytes) > 0).Distinct().Order().ToArray();
        if (cids is [])
            return new CopyCounter([]).Summarize();
        var members = await consensus.PeersAsync(cancellationToken);
        using var before = consensus.State.CreateSnapshot();
        var request = new V1.ReportCopiesRequest
        {
            Cids = { (cids ?? []).Select(cid => cid.ToByteString()) },
            After = query.After.ToByteString(),
            Refresh = query.Refresh,
            Position = cids is null ? ByteString.CopyFrom(consensus.GetPosition()) : ByteString.Empty,
        };
        var reports = CreateReports(members.Union(before.GetAllocatedPeers()), members, query);
        await using var streams = new ReportStreams(source, reports, request, cancellationToken);
        await Task.WhenAll(reports.Select(report => OpenAsync(streams, report, cancellationToken)));

        using var after = consensus.State.CreateSnapshot();
        var newcomers = CreateReports(after.GetAllocatedPeers().Except(reports.Select(report => report.Peer)), members, query);
        foreach (var report in newcomers)
            report.Fail(PeerPresence.Lagging, "it joined during the count");
        var walk = new CensusWalk(new CopyCounter([.. reports, .. newcomers]), streams, query, visit);
        return cids is null
            ? await walk.CountAllAsync(before, after, query.After, cancellationToken)
            : await walk.CountAsync(cids.Select(after.Find).OfType<Pin>());
    }

    private async Task OpenAsync(ReportStreams streams, PeerReport report, CancellationToken cancellationToken)
    {
        if (await streams.ReadAsync(report) is not { Header: { Presence: V1.PeerPresence.Present, Position: { IsEmpty: false } position } })
            return;

        // The index of another Raft log says nothing here, and the changes of an untrusted peer never arrive.
        if (!consensus.IsMember(report.Peer))
            report.Fail(PeerPresence.Lagging, "it does not follow the log of this cluster");
        else if (consensus.IsTrusted(report.Peer) && !await consensus.TryReachAsync(position.Memory, timeProvider, cancellationToken))
            report.Fail(PeerPresence.Lagging, "its pinset is ahead of that of the counting peer");
    }

    private PeerReport[] CreateReports(IEnumerable<PeerId> peers, IReadOnlyList<PeerId> members, CensusQuery query)
    {
        var latest = PeerMetrics.Create(options.AllocateBy.SelectMany(metrics.Latest), options.AllocateBy, GoTime.Now(timeProvider));
        return
        [
            .. peers.Order().Select(peer => new PeerReport(peer)
            {
                IsMember = members.Contains(peer),
                IsLeaving = query.Leaving.Contains(peer),
                IsReliable = consensus.IsTrusted(peer) || options.PinOnlyOnUntrustedPeers,
                IsCandidate = members.Contains(peer) && latest.Has(peer)
                    && !(consensus.IsTrusted(peer) ? options.PinOnlyOnUntrustedPeers : options.PinOnlyOnTrustedPeers),
                Region = latest.GetRegion(peer),
            }),
        ];
    }
}
