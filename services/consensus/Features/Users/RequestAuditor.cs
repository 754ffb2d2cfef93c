using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Users;

/// <summary>
/// Measures the content that users have requested, and gives up the fetches that pass a quota or find nothing. While it may give up none,
/// it pauses those beyond a quota. Sizes are not replicated, so every peer that accepts writes measures for itself. Each queue may be
/// measured by one caller at a time.
/// </summary>
public sealed class RequestAuditor(
    IConsensus consensus, RemovalGate gate, ICopyCensus census, TimeProvider timeProvider, ILogger logger, VersionComparer? comparer = null)
{
    private const int PageSize = 256;

    /// <summary>The fetches of all other users wait for a comparison.</summary>
    private static readonly TimeSpan ComparisonTimeout = TimeSpan.FromSeconds(20);

    private readonly long _startedAt = timeProvider.GetTimestamp();
    private readonly FetchPauser _pauser = new(census, logger);
    private readonly SilentPeers _silent = new(timeProvider);
    private readonly FetchWatchList _watched = new(PageSize * 3 / 4);

    /// <summary>Whether the last attempt to give up fetches had to wait for other peers. That is logged once.</summary>
    private volatile bool _isWaiting;

    /// <summary>The newest request whose fetch has been audited.</summary>
    private PinningRequestId _newest;

    public bool HasRequests(SizeQueue queue) => ReadPage(queue, after: default, size: 1).Length > 0;

    /// <summary>Asks the holders once about each content in a queue, stores its size and gives up the fetches that must end.</summary>
    /// <returns>Whether it has waited for a peer that the next pass will skip.</returns>
    public async Task<bool> MeasureAsync(SizeQueue queue, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (queue == SizeQueue.Fetching)
            return await AuditFetchesAsync(now, cancellationToken);
        foreach (var page in ListPages(queue))
        {
            var (fetches, _) = await AskHoldersAsync(page, new() { Measure = true }, cancellationToken);
            StoreSizes(queue, page, fetches);
        }

        return false;
    }

    /// <summary>
    /// Audits only the fetches that may soon exceed a quota, and those that have come since the last pass. It is for the caller that
    /// measures the running fetches.
    /// </summary>
    public async Task MeasureWatchedAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var watched = _watched.Read(consensus.State);
        var arrived = ReadPage(SizeQueue.Fetching, _newest, PageSize - watched.Length);
        _newest = arrived.Length > 0 ? arrived[^1].Id : _newest;
        if (watched.Length + arrived.Length > 0)
            await AuditPageAsync([.. watched, .. arrived], now, cancellationToken);
    }

    /// <summary>
    /// Returns the queue that a request goes to. A request leaves the fetching ones for good when its content has had a copy.
    /// </summary>
    private static SizeQueue GetNextQueue(PinningRequest request, FetchState? fetch, SizeQueue present) => fetch switch
    {
        // An administrator has unpinned the content, so nothing is being fetched.
        null => SizeQueue.Unmeasured,
        { HasCopy: false } => present,
        { Bytes: > 0 } => SizeQueue.None,

        // The gateway has counted a whole upload. Only holders that may have to move their copies need its size too.
        _ when request.Size > 0 && request.Size >= request.RetainedSize && request.Replication.IsAllPeers => SizeQueue.None,
        _ => SizeQueue.Unmeasured,
    };

    private async Task<bool> AuditFetchesAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var hasWaited = false;
        _pauser.BeginPass();
        _watched.Clear();
        foreach (var page in ListPages(SizeQueue.Fetching))
        {
            _newest = page[^1].Id;
            hasWaited |= await AuditPageAsync(page, now, cancellationToken);
        }

        await _pauser.EndPassAsync(_silent.Skip(new()), cancellationToken);
        return hasWaited;
    }

    /// <returns>Whether it has waited for a peer that the next pass will skip.</returns>
    private async Task<bool> AuditPageAsync(PinningRequest[] page, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var (fetches, summary) = await AskHoldersAsync(page, _silent.Skip(new()), cancellationToken);
        var hasWaited = _silent.Update(summary);
        _watched.Add(consensus.State, page, fetches, now);
        StoreSizes(SizeQueue.Fetching, page, fetches);
        await CompareFailingAsync(page, fetches, now, cancellationToken);
        if (summary.Unheard.Count > 0 || _isWaiting)
            await PauseAsync(page, fetches, summary, cancellationToken);
        await GiveUpAsync(page, fetches, summary, now, cancellationToken);
        Cid[] moved = [.. fetches.Where(static fetch => fetch.Value.AwaitsProof).Select(static fetch => fetch.Key)];
        if (summary.Unheard.Count == 0)
            await FirstFetchProof.PassOnAsync(census, moved, cancellationToken);
        return hasWaited;
    }

    private IEnumerable<PinningRequest[]> ListPages(SizeQueue queue)
    {
        for (var page = ReadPage(queue, after: default); page.Length > 0; page = page.Length < PageSize ? [] : ReadPage(queue, page[^1].Id))
            yield return page;
    }

    private PinningRequest[] ReadPage(SizeQueue queue, PinningRequestId after, int size = PageSize)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return [.. snapshot.Owned.ListQueue(queue, after).Take(size)];
    }

    /// <summary>Returns the progress of each requested content that is in the pinset.</summary>
    private async Task<(Dictionary<Cid, FetchState>, CensusSummary)> AskHoldersAsync(
        PinningRequest[] requests, CensusQuery query, CancellationToken cancellationToken)
    {
        var pins = new List<PinCensus>();
        Cid[] cids = [.. requests.Select(request => request.Cid)];
        var summary = await census.TakeAsync(query with { Cids = cids }, VisitAsync, cancellationToken);
        return (GetFetches(requests, pins), summary);

        ValueTask<bool> VisitAsync(PinCensus counted)
        {
            pins.Add(counted);
            return new(true);
        }
    }

    /// <remarks>
    /// A holder that has lost a copy says only that it may have had one, and so does the receiver of any move. A peer that has run since
    /// the request was made has seen for itself that there was none.
    /// </remarks>
    private Dictionary<Cid, FetchState> GetFetches(PinningRequest[] requests, IEnumerable<PinCensus> pins)
    {
        var start = timeProvider.GetUtcNow() - timeProvider.GetElapsedTime(_startedAt);
        var unwatched = requests.Where(request => request.Id.Created.ToDateTimeOffset() < start).Select(request => request.Cid).ToHashSet();
        var published = ListPublished(requests);
        var fetches = new Dictionary<Cid, FetchState>();
        foreach (var counted in pins)
        {
            var fetch = FetchState.FromCopies(counted.Copies, consensus.IsTrusted, hadCopy: published.Contains(counted.Pin.Cid));
            fetches[counted.Pin.Cid] = fetch with
            {
                MayHaveHadCopy = !counted.NeverHadCopy && unwatched.Contains(counted.Pin.Cid),
                AwaitsProof = counted.NeverHadCopy && counted.Copies.Any(static copy => copy.IsLateHolder),
            };
        }

        return fetches;
    }

    /// <summary>Returns the contents of those requests that keep a version of a site which has had its copies.</summary>
    private HashSet<Cid> ListPublished(PinningRequest[] requests)
    {
        var ids = requests.Where(request => request.GetPurpose() is RequestPurpose.SiteVersion).Select(request => request.Id).ToHashSet();
        var versions = ids.Count > 0 ? consensus.State.Sites.Current.Versions.Values.SelectMany(ofSite => ofSite) : [];
        return [.. versions.Where(version => version.HadCopies && ids.Contains(version.Id)).Select(version => version.Cid)];
    }

    private void StoreSizes(SizeQueue queue, PinningRequest[] requests, Dictionary<Cid, FetchState> fetches)
    {
        var measurements = Array.ConvertAll(requests, request => fetches.TryGetValue(request.Cid, out var fetch)
            ? (request, fetch.Bytes, GetNextQueue(request, fetch, queue))
            : (request, 0L, GetNextQueue(request, null, queue)));
        consensus.State.Owners.Record(queue, measurements);
    }

    /// <summary>The holders report all blocks of a fetch, also those that the user pays for with the version that it updates.</summary>
    private async Task CompareFailingAsync(
        PinningRequest[] requests, Dictionary<Cid, FetchState> fetches, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (comparer is null || !Array.Exists(requests, static request => request.Lineage is not null))
            return;
        using var deadline = new Deadline(ComparisonTimeout, timeProvider, cancellationToken);
        try
        {
            foreach (var request in FindFailures(requests, fetches, now))
            {
                if (request.Lineage is not null && !HasComparedFetch(request.Owner))
                    await comparer.CompareAsync(request.Cid, request.Owner, isFetching: true, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The fetches that are left are judged by their whole size.
        }
    }

    /// <summary>A compared fetch can pass the quota by the size of its ancestor, so a user has only one at a time.</summary>
    private bool HasComparedFetch(string owner)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return snapshot.Owned.ListToCompare()
            .Any(each => each.Owner == owner && snapshot.Owned.GetCharge(owner, each.Content).Comparison is { IsFinal: false });
    }

    private Task PauseAsync(
        PinningRequest[] requests, Dictionary<Cid, FetchState> fetches, CensusSummary summary, CancellationToken cancellationToken)
    {
        var silent = summary.Peers.Where(static peer => peer.Presence == PeerPresence.Unreachable).Select(static peer => peer.Peer);
        var paused = Judge(requests, fetches, static (judge, owned) => judge.FindPauses(owned));
        return _pauser.PauseAsync(paused, [.. silent], cancellationToken);
    }

    private async Task GiveUpAsync(
        PinningRequest[] requests, Dictionary<Cid, FetchState> fetches, CensusSummary summary, DateTimeOffset now,
        CancellationToken cancellationToken)
    {
        if (FindFailures(requests, fetches, now).Count == 0)
            return;

        // A peer that was cut off would judge by old quotas and old requests, and any peer that is silent may have the whole content.
        if (summary.Unheard.Count > 0
            || await gate.TryGetPermitAsync(cancellationToken) is not { } permit
            || await permit.CountEverywhereAsync([.. requests.Select(request => request.Cid)], cancellationToken) is not { } counted)
        {
            if (!_isWaiting)
                UsersLog.FailuresWait(logger);
            _isWaiting = true;
            return;
        }

        _isWaiting = false;
        fetches = GetFetches(requests, counted.Values);
        var failed = FindFailures(requests, fetches, permit.Time.ToDateTimeOffset());
        if (failed.Count == 0)
            return;

        // Beside an older Raft member the failure can only be a plain write, which may overwrite an upload of the same moment.
        var isConditional = await consensus.SupportsAsync(StateOperationKind.FailRequest, cancellationToken);
        var entries = failed.Select(request => request.ToPin());
        StateOperation[] operations =
        [
            .. entries.Select(entry => isConditional ? StateOperation.FailRequest(entry) : StateOperation.Put(entry)),
            .. failed.Select(request => StateOperation.Review(request.Cid)),
        ];
        if (await permit.TryCommitAsync(operations, cancellationToken))
            failed.ForEach(request => UsersLog.RequestFailed(logger, request.Owner, request.Cid, request.Failure));
    }

    private List<PinningRequest> FindFailures(PinningRequest[] requests, Dictionary<Cid, FetchState> fetches, DateTimeOffset now) =>
        Judge(requests, fetches, (judge, owned) => judge.FindFailures(owned, fetches, now));

    /// <summary>Selects among each user's requests whose content has no copy.</summary>
    private List<PinningRequest> Judge(
        PinningRequest[] requests, Dictionary<Cid, FetchState> fetches,
        Func<FetchJudge, IEnumerable<PinningRequest>, IEnumerable<PinningRequest>> select)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var users = consensus.State.Access.Current.Users;
        var unfinished = requests.Where(request => fetches.TryGetValue(request.Cid, out var fetch) && !fetch.HasCopy);
        return
        [
            .. unfinished.GroupBy(request => request.Owner).Where(owned => users.ContainsKey(owned.Key))
                .SelectMany(owned => select(new FetchJudge(snapshot, users[owned.Key]), owned)),
        ];
    }
}
