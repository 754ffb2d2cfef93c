using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Stores;
using Grpc.Core;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Both sides of the report of the copies that wait for deletion. Thread-safe.</summary>
internal sealed class SpareReporter(
    IPeerCalls calls, IConsensus consensus, KnownMembers known, MetricCache metrics, LocalPeer local,
    V1.SpareService.SpareServiceClient tracker, UnlistedContent unlisted, UnreportedUploads unreported, TimeProvider timeProvider)
    : ISpaceWaits
{
    private const string NotTrusted = "it does not trust the contacted peer";
    private const int MaxCidBytes = 2 << 20;
    private const int MaxNameLength = 500;
    private const int MaxTextBytes = 64 << 10;

    /// <summary>In a busy cluster the ancestors of a new change are often just on their way.</summary>
    private static readonly TimeSpan MinReportedGap = TimeSpan.FromSeconds(30);

    public static PeerMethod<V1.ReportSpareCopiesRequest, PeerSpareCopies> Method { get; } = new()
    {
        Protocol = "/cluster-micro/spare/1.0.0",
        Request = FrameCodec.Of(V1.ReportSpareCopiesRequest.Parser),
        Response = FrameCodec.Of(PeerSpareCopies.Parser),
        MaxStreamsPerPeer = 4,
        Class = TrafficClass.Waiting,
        Timeout = TimeSpan.FromMinutes(1),
        Refusal = new(NotTrusted, static _ => new() { Error = NotTrusted }, static response => response.Error == NotTrusted),
    };

    /// <summary>Collects the reports of the peerset and the known members.</summary>
    public async Task<CountSpareCopiesResponse> CountAsync(bool listsCids, CancellationToken cancellationToken)
    {
        HashSet<PeerId> live = [calls.LocalPeer, .. await consensus.PeersAsync(cancellationToken)];
        var peers = live.Union((await known.GetQuorumAsync(cancellationToken)).Members).ToDictionary(static peer => peer, GetName);
        var request = new V1.ReportSpareCopiesRequest { CidBytes = listsCids ? (uint)(MaxCidBytes / live.Count) : 0 };
        var advice = new SpareAdvice(
            metrics.Latest("ping").Select(static ping => ping.Peer).Append(local.Id).ToHashSet(),
            [.. consensus.State.Jobs.GetPeers(Pinset.SystemRecords.ClusterJobType.Maintenance, timeProvider.GetUtcNow())],
            timeProvider.GetUtcNow());
        var reports = await Task.WhenAll(peers.Select(async peer =>
        {
            var report = live.Contains(peer.Key)
                ? await RequestAsync(peer.Key, request, cancellationToken)
                : new PeerSpareCopies { Error = "it sends no pings" };
            report.Peer = peer.Value;
            var mayHaveOrphans = report.Error.Length == 0 && !consensus.IsTrusted(peer.Key);
            var orphaned = mayHaveOrphans ? await unreported.FindOrphanedAsync(peer.Key, cancellationToken) : [];
            if (orphaned is null)
                report.Error = "it has changes that the trusted peers lack, and has not listed its pins";
            else if (orphaned.Count > 0)
                report.Groups.Add(DescribeOrphaned(orphaned, request.CidBytes));
            foreach (var group in report.Groups.Append(report.Garbage).OfType<SpareGroup>())
            {
                advice.Correct(group, Ipld.Cid.TryParse(group.AwaitedCid, out var cid, out _) ? consensus.State.Find(cid) : null);
                group.Message = SpaceUseText.Describe(group, GetAwaitedName(group));
            }

            return report;
        }));
        return new() { Peers = { reports.OrderBy(static report => report.Peer.Name, StringComparer.Ordinal) } };
    }

    public async Task<bool> IsAwaitedAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var lists = await CountAsync(listsCids: false, cancellationToken);
        return lists.Peers.SelectMany(static list => list.Groups).Any(group => group.AwaitedPeer == peer.ToString());
    }

    public async Task<PeerSpareCopies> HandleAsync(PeerId caller, V1.ReportSpareCopiesRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var files = unlisted.FindFilesAsync(cancellationToken);
            var report = await tracker.ReportSpareCopiesAsync(request, cancellationToken: cancellationToken);
            if (consensus.ListWaitsForChanges() is [_, ..] waits && waits.Max() >= MinReportedGap)
                report.Groups.Add(DescribeGap(waits));
            var cidBytes = request.CidBytes - report.Groups.SelectMany(static group => group.Cids).Sum(static cid => (long)cid.Length);
            report.Groups.Add(new[] { unlisted.FindUploads(Math.Min(cidBytes, MaxCidBytes)), await files }.OfType<SpareGroup>());
            return report;
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            return new() { Error = error.Status.Detail };
        }
    }

    private static SpareGroup DescribeOrphaned(List<V1.PinInfo> pins, long cidBytes) => new()
    {
        Reason = SpareReason.LostRecord,
        Command = SpaceUseText.PinCommand,
        NeedsOperator = true,
        Copies = pins.Count,
        Cids = { pins.Select(static pin => pin.Cid.ToCid().ToString()).TakeWhile(cid => (cidBytes -= cid.Length) >= 0) },
        OldestTime = new() { Seconds = Math.Clamp(pins.Min(static pin => pin.Created?.Seconds ?? 0), 0, uint.MaxValue) },
    };

    private SpareGroup DescribeGap(TimeSpan[] waits) => new()
    {
        Reason = SpareReason.MissingChanges,
        OldestTime = new() { Seconds = Math.Max(0, (timeProvider.GetUtcNow() - waits.Max()).ToUnixTimeSeconds()) },
        WaitedSeconds = (long)waits.Max().TotalSeconds,
        RemainingSeconds = (long)(KnownMembers.SilenceTtl - waits.Min()).TotalSeconds,
    };

    private string? GetAwaitedName(SpareGroup group) => PeerId.TryParse(group.AwaitedPeer, out var peer, out _) ? GetName(peer).Name : null;

    private PeerName GetName(PeerId peer)
    {
        var name = peer == local.Id ? local.Name : metrics.PingOf(peer).PeerName;
        return new() { Id = peer.ToString(), Name = name[..Math.Min(name.Length, MaxNameLength)] };
    }

    private async Task<PeerSpareCopies> RequestAsync(PeerId peer, V1.ReportSpareCopiesRequest request, CancellationToken cancellationToken)
    {
        var result = await calls.CallAsync(peer, Method, request, cancellationToken);
        if (!result.Succeeded)
            return new() { Error = result.Error.Message };

        // The report of one peer must not make the response fail for all.
        var isValid = result.Value.CalculateSize() <= (request.CidBytes * 1.5) + MaxTextBytes
            && result.Value.Groups.All(static group => group.OldestTime is { Seconds: >= 0 and <= uint.MaxValue, Nanos: 0 });
        return isValid ? result.Value : new() { Error = "its report is invalid" };
    }
}
