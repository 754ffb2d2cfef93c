using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Space;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Tracker.Deletion;

/// <summary>The contract <c>SpareService</c>.</summary>
public sealed class SpareApiService(
    PinTracker tracker, FindingsReader reader, SpaceUseReport spaceReport, LeftoverPins leftovers, TimeProvider timeProvider)
    : V1.SpareService.SpareServiceBase
{
    private const int MaxCidBytes = 2 << 20;

    // A count reads every spare row. One that took noticeable time is reused for so many times its duration.
    private static readonly WorkRest Reuse = new(50);

    private static readonly TimeSpan NoticeableTime = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private (PeerSpareCopies? Report, long At, TimeSpan Duration) _last;

    /// <inheritdoc/>
    public override async Task<V1.JudgeUploadsResponse> JudgeUploads(V1.JudgeUploadsRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Uploads.Count);
        using var deadline = new Deadline(tracker.Settings.ConfirmationTtl, timeProvider, context.CancellationToken);
        var keptFor = request.Uploads.GroupBy(static upload => upload.Root.ToCid(), static upload => upload.KeptSeconds)
            .ToDictionary(static root => root.Key, static root => TimeSpan.FromSeconds(uint.CreateSaturating(root.Min())));
        Cid[] roots = [.. keptFor.Keys];
        var before = await reader.ReadRecordsAsync(roots, deadline.Token);
        var moved = before.Values.Where(static record => record is { ShouldBePinnedHere: false, Kind: not PinsetEntryType.Meta });
        var needsRound = roots.Any(root => before.GetValueOrDefault(root) is null or { MaxDepth: 0 } or { Kind: PinsetEntryType.Meta });
        var findings = await reader.AskPeersAsync(roots, [.. moved.Select(static record => record.Cid)], needsRound, deadline.Token);
        var failed = request.Uploads.Where(static upload => upload.Failed).Select(static upload => upload.Root.ToCid()).ToHashSet();
        var deletable = tracker.Apply((core, now) => core.Deletions.JudgeUploads(keptFor, before, findings, now, failed)) ?? [];
        return new() { Deletable = { deletable.Select(static root => root.ToByteString()) } };
    }

    /// <inheritdoc/>
    public override async Task<PeerSpareCopies> ReportSpareCopies(V1.ReportSpareCopiesRequest request, ServerCallContext context)
    {
        var leftover = await leftovers.FindAsync(context.CancellationToken);
        long cidBytes = Math.Min(request.CidBytes, MaxCidBytes);
        var report = cidBytes == 0 ? Count().Clone() : Report(cidBytes, context.CancellationToken);
        if (leftover is null)
            return report;
        cidBytes -= report.Groups.SelectMany(static group => group.Cids).Sum(static cid => cid.Length);
        var listed = leftover.Clone();
        listed.Cids.Clear();
        listed.Cids.Add(leftover.Cids.TakeWhile(cid => (cidBytes -= cid.Length) >= 0));
        report.Groups.Add(listed);
        return report;
    }

    /// <summary>Counts the spare copies by the reason for which they stay.</summary>
    public PeerSpareCopies Count()
    {
        lock (_lock)
        {
            var began = timeProvider.GetTimestamp();
            if (_last.Duration < NoticeableTime || timeProvider.GetElapsedTime(_last.At) >= Reuse.After(_last.Duration))
                _last = (Report(0, CancellationToken.None), began, timeProvider.GetElapsedTime(began));
            return _last.Report!;
        }
    }

    /// <summary>Returns the entries that need no call of another service, with CIDs of up to so many bytes.</summary>
    public PeerSpareCopies Report(long cidBytes, CancellationToken cancellationToken)
    {
        Dictionary<(SpareReason Reason, string Peer, bool CanBePurged), SpareGroup> groups = [];
        foreach (var copy in tracker.ListSpare().Concat(spaceReport.ListUploads()))
        {
            var (cid, spareSince, size, obstacle) = copy;
            cancellationToken.ThrowIfCancellationRequested();
            var since = new Timestamp { Seconds = spareSince.ToUnixTimeSeconds() };
            var key = (obstacle.Reason, obstacle.Peer, CanBePurged: obstacle.Reason == SpareReason.Grace && !copy.IsListed);
            if (!groups.TryGetValue(key, out var group))
            {
                group = new() { Reason = obstacle.Reason, AwaitedPeer = obstacle.Peer, Message = obstacle.Detail, OldestTime = since };
                group.Command = key.CanBePurged ? SpaceUseReport.PurgeCommand : "";
                groups.Add(key, group);
            }

            group.Copies++;
            group.SizeBytes += size;
            group.OldestTime = since < group.OldestTime ? since : group.OldestTime;
            if (copy.Remaining is { } remaining)
                group.RemainingSeconds = Math.Max(group.RemainingSeconds, (long)remaining.TotalSeconds);
            if (copy.AwaitedPin is { } awaited && group.AwaitedCid.Length == 0)
                group.AwaitedCid = awaited.ToString();
            if (cidBytes <= 0)
                continue;
            group.Cids.Add(cid.ToString());
            cidBytes -= group.Cids[^1].Length;
        }

        return spaceReport.Complete(groups.Values);
    }
}
