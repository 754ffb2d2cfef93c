using Cluster.Connector.Deletion;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.PublicApi;
using Cluster.Hosting.Stores;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Uploads;

/// <summary>
/// Finds the pins of uploads that the tracker will not take over. They are spare, and the deletion rule decides on them. Thread-safe.
/// </summary>
internal sealed class UploadPinSweeper(
    UploadRecords uploads, Deleter deleter, IPinsetReader pinset, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>Time within which the record of an upload normally arrives.</summary>
    public static readonly TimeSpan RecordDelay = TimeSpan.FromMinutes(1);

    private const int RootsPerCheck = 256;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(20);

    /// <summary>For each entry, the timestamp of the first sweep after the end of its upload. Each sweep replaces the dictionary.</summary>
    private volatile Dictionary<UploadPin, long> _seenAt = [];

    /// <summary>The ages that the tracker has stored for the uploads of each root, which include the time before a restart.</summary>
    private volatile Dictionary<(Cid Root, long Arrival), (TimeSpan Listed, TimeSpan Settled)> _ages = [];

    /// <summary>The uploads that the tracker lists; null if that is unknown.</summary>
    private NoteUploadsRequest? _noted;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var delay = uploads.Journal.Count > 0 || _noted is not { Uploads: [] } ? MaxInterval - MinInterval : Timeout.InfiniteTimeSpan;
            await uploads.Journal.Added.WhenSet.WaitAsync(delay, timeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(MinInterval, timeProvider, cancellationToken);
            uploads.Journal.Added.Reset();
            await SweepAsync(cancellationToken);
        }
    }

    /// <summary>Sweeps the whole journal.</summary>
    public async Task SweepAsync(CancellationToken cancellationToken)
    {
        var ended = ListEnded();
        _seenAt = ended.Select(GetKey).Distinct().ToDictionary(key => key, GetFirstSeen);
        await NoteAsync(ended, needsAges: ended.Count > 0, cancellationToken);
        await SweepAsync(ended, cancellationToken);
        await NoteAsync(ListEnded(), needsAges: false, cancellationToken);
    }

    /// <summary>Notes that no record is expected for some entries any more, and sweeps them.</summary>
    public Task AbandonAsync(IEnumerable<UploadPin> entries, CancellationToken cancellationToken) =>
        SweepAsync(uploads.Journal.Update(entries, static entry => entry with { IsAbandoned = true }), cancellationToken);

    /// <summary>Runs a step for each entry. A failure is logged, and the next sweep tries again.</summary>
    public async Task ForEachAsync(IEnumerable<UploadPin> entries, Func<UploadPin, Task> step)
    {
        foreach (var entry in entries)
        {
            try
            {
                await step(entry);
            }
            catch (KuboException error)
            {
                ConnectorLog.UploadNotSwept(logger, entry.Pin, error.Message);
                if (error.IsDaemonAway)
                    return;
            }
        }
    }

    /// <summary>An entry keeps its age when an anchor replaces its root.</summary>
    private static UploadPin GetKey(UploadPin entry) => entry with { Pin = default, IsAbandoned = false };

    private long GetFirstSeen(UploadPin entry) => _seenAt.GetValueOrDefault(GetKey(entry), timeProvider.GetTimestamp());

    private static (Cid Root, long Arrival) GetListKey(UploadPin entry) =>
        (entry.Root.IsDefined ? entry.Root : entry.Pin, entry.Since.ToUnixTimeSeconds());

    private TimeSpan GetAge(UploadPin entry) => TimeSpan.FromTicks(
        Math.Max(timeProvider.GetElapsedTime(GetFirstSeen(entry)).Ticks, _ages.GetValueOrDefault(GetListKey(entry)).Listed.Ticks));

    /// <summary>The hour counts from the settling, so that an operator can still pin an upload that a drain has given up.</summary>
    private bool IsOrphan(UploadPin entry) =>
        entry.IsAbandoned || (_ages.TryGetValue(GetListKey(entry), out var age) ? age.Settled : GetAge(entry)) >= SpaceUseLimits.OrphanTtl;

    private List<UploadPin> ListEnded() => [.. uploads.Journal.GetAll().Where(entry => !uploads.Gate.IsLeased(entry.Pin))];

    /// <summary>Puts the entries on the tracker's list of what holds space, and reads their ages from it.</summary>
    private async Task NoteAsync(List<UploadPin> entries, bool needsAges, CancellationToken cancellationToken)
    {
        var request = new NoteUploadsRequest();
        foreach (var entry in entries.OrderBy(static entry => entry.Since).DistinctBy(GetListKey).Take(SpaceUseLimits.MaxUploads))
        {
            var (root, arrival) = GetListKey(entry);
            request.Uploads.Add(new HeldUpload { Root = root.ToByteString(), Arrival = arrival });
            if (!entry.Root.IsDefined || uploads.Unsettled.Get(root) is not [var awaited, ..])
                continue;
            request.Uploads[^1].AwaitedPeer = awaited.IsLost || awaited.Sender.IsEmpty ? "" : ApiFields.FormatPeer(awaited.Sender);
            request.Uploads[^1].IsLost = awaited.IsLost;
        }

        if (!needsAges && request.Equals(_noted))
            return;
        var listed = await pinset.NoteUploadsAsync(request, cancellationToken);
        _noted = listed.RunningMs > 0 ? request : null;
        _ages = listed.Uploads.ToDictionary(
            static upload => (upload.Root.ToCid(), upload.Arrival),
            upload => (GetElapsed(upload.ListedMs), upload.HasAwaitedPeer ? TimeSpan.Zero : GetElapsed(upload.SettledMs)));

        TimeSpan GetElapsed(long sinceMs) => TimeSpan.FromMilliseconds(listed.RunningMs - sinceMs);
    }

    private async Task SweepAsync(IReadOnlyList<UploadPin> entries, CancellationToken cancellationToken)
    {
        try
        {
            List<UploadPin> spare = [];
            List<Cid> queued = [];
            await ForEachAsync(entries, async entry =>
            {
                if (await FindSpareAsync(entry, queued, cancellationToken) is { } found)
                    spare.Add(found);
            });
            foreach (var roots in spare.GroupBy(static entry => entry.Root).Chunk(RootsPerCheck))
                await CheckAsync(roots, cancellationToken);
            if (queued.Count > 0)
                await pinset.ExpediteAsync(queued, cancellationToken);
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ConnectorLog.UploadNotSwept(logger, entries[0].Pin, error.Status.Detail);
        }
    }

    /// <summary>Takes the steps that give up no content, and returns the entry if it is spare after them.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="queued">Receives its root if that is pinned, and only waits for the tracker to take it over.</param>
    /// <param name="cancellationToken">Cancels the steps.</param>
    private async Task<UploadPin?> FindSpareAsync(UploadPin entry, List<Cid> queued, CancellationToken cancellationToken)
    {
        var isOrphan = IsOrphan(entry);
        if (!entry.Root.IsDefined)
        {
            if (isOrphan)
                await deleter.RemoveUnfinishedAsync(entry, cancellationToken);
            return null;
        }

        var record = await pinset.GetAsync(entry.Root, cancellationToken);
        if (record is { IsLocal: true } && entry is { IsAnchor: false, IsAbandoned: false })
            queued.Add(entry.Root);
        if (record is null && !entry.IsAnchor && (isOrphan || GetAge(entry) >= RecordDelay))
            entry = await deleter.ReplaceByAnchorAsync(entry, cancellationToken);
        if (uploads.Unsettled.Get(entry.Root).Length > 0)
            return null;

        // The record of a mere candidate may be an older one.
        var hasRecord = record is not null && (entry.Pinning != UploadPinning.Candidates || GetAge(entry) >= RecordDelay);
        if (record is { IsLocal: true } && !entry.IsAnchor)
            uploads.Journal.Remove(entry.Pin, entry.Root);
        else if (record is { IsLocal: true, MaxDepth: not 0 })
            await deleter.RemoveCoveredAnchorAsync(entry, cancellationToken);
        else if (hasRecord || isOrphan)
            return entry;
        return null;
    }

    private async Task CheckAsync(IGrouping<Cid, UploadPin>[] roots, CancellationToken cancellationToken)
    {
        var ticket = uploads.Unsettled.BeginCheck(roots.Select(static root => root.Key));
        var judged = roots.Select(root => new JudgeUploadsRequest.Types.Upload
        {
            Root = root.Key.ToByteString(),
            KeptSeconds = (ulong)root.Min(GetAge).TotalSeconds,
            Failed = root.All(static entry => entry.IsAbandoned),
        });
        var deletable = await pinset.JudgeAsync(new() { Uploads = { judged } }, cancellationToken);
        await ForEachAsync(
            roots.IntersectBy(deletable, static root => root.Key).SelectMany(static entries => entries),
            entry => deleter.RemoveUploadAsync(entry, ticket, cancellationToken));
    }
}
