using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Users;

/// <summary>Decides which of one user's running fetches are given up or paused. It only reads the snapshot.</summary>
internal sealed class FetchJudge(StateSnapshot snapshot, User user)
{
    /// <summary>Returns the requests that must end, each with its failure.</summary>
    /// <param name="requests">Requests of the user whose content has no copy yet.</param>
    /// <param name="fetches">The progress of their contents.</param>
    /// <param name="now">The current time.</param>
    public List<PinningRequest> FindFailures(IEnumerable<PinningRequest> requests, Dictionary<Cid, FetchState> fetches, DateTimeOffset now)
    {
        // Within the quota only a late request can fail, so the others need not be read again.
        var usage = snapshot.Owned.GetUsage(user.Name).Bytes;
        if (!FetchState.IsOverQuota(user, usage))
            requests = requests.Where(request => FetchState.IsLate(request, user, now));

        // The user may have removed a request, or uploaded its content, while the holders reported.
        PinningRequest[] present = [.. requests.Select(Reread).OfType<PinningRequest>()];
        var contents = present.GroupBy(request => request.Cid).Select(same => (Requests: same, Bytes: GetFetchedBytes(same))).ToList();
        var used = GetUsedBytes(usage, present);

        // The largest content comes first, because the others may fit without it.
        var failed = new List<PinningRequest>();
        foreach (var (same, bytes) in contents.OrderByDescending(content => content.Bytes))
        {
            var before = failed.Count;
            foreach (var request in same)
            {
                if (fetches[request.Cid].FindFailure(request, bytes, user, used, now) is { } reason)
                    failed.Add(request with { Failure = reason });
            }

            if (failed.Count > before)
                used -= Math.Max(0, bytes - snapshot.Owned.GetCharge(user.Name, same.Key).SharedBytes);
        }

        return failed;
    }

    /// <summary>
    /// Returns the requests whose fetches pause while none can be given up. A paused fetch keeps its blocks, so the others do not fit
    /// without it, and all of them pause.
    /// </summary>
    /// <param name="requests">Requests of the user whose content has no copy yet.</param>
    public IEnumerable<PinningRequest> FindPauses(IEnumerable<PinningRequest> requests)
    {
        var usage = snapshot.Owned.GetUsage(user.Name).Bytes;
        PinningRequest[] present = FetchState.IsOverQuota(user, usage) ? [.. requests.Select(Reread).OfType<PinningRequest>()] : [];
        return FetchState.IsOverQuota(user, GetUsedBytes(usage, present)) ? present.Where(request => MayPause(request.Cid)) : [];
    }

    /// <summary>A pause must hold up no other party, and no repair or move.</summary>
    private bool MayPause(Cid cid) =>
        snapshot.Owned.IsFirstFetch(cid) && snapshot.Find(cid) is { LeavingPeers.Count: 0 } && snapshot.Owned.GetOwners(cid).Count == 1;

    /// <summary>A replaced version keeps further pins out, but must not stop the fetch that would free it.</summary>
    private long GetUsedBytes(long usage, PinningRequest[] fetching) => usage - GetReplacedBytes(fetching)
        - fetching.GroupBy(request => request.Cid)
            .Sum(same => Math.Max(0, snapshot.Owned.GetCharge(user.Name, same.Key).Bytes - GetFetchedBytes(same)));

    private PinningRequest? Reread(PinningRequest request) =>
        snapshot.Requests.FindRequest(request.Id) is { Failure.Length: 0, IsHandedOver: false } present && present.Size == request.Size
            ? present
            : null;

    private long GetFetchedBytes(IGrouping<Cid, PinningRequest> requests) =>
        Math.Max(snapshot.Requests.GetTally(requests.Key.Bytes).Size, requests.Max(request => request.Size));

    /// <summary>Returns the bytes that the user keeps only as earlier versions of these requests.</summary>
    private long GetReplacedBytes(PinningRequest[] successors)
    {
        // A hidden successor is among the earlier versions of a visible one, so the walk from the newest covers it.
        var replaced = new Dictionary<PinningRequestId, PinningRequest>();
        foreach (var successor in successors.OrderByDescending(request => request.Id.Microseconds))
        {
            foreach (var earlier in replaced.ContainsKey(successor.Id) ? [] : snapshot.Requests.ListEarlier(successor))
                replaced.TryAdd(earlier.Id, earlier);
        }

        // A version that shares its charge with a fetch must not be credited a second time.
        var fetching = successors.Select(request => request.Cid).ToHashSet();
        fetching.UnionWith(successors.Select(request => snapshot.Owned.GetCharge(user.Name, request.Cid).Comparison?.Ancestor ?? default));
        return replaced.Values.Where(request => request.Failure.Length == 0 && !fetching.Contains(request.Cid))
            .CountBy(request => request.Cid)
            .Sum(kept => snapshot.Owned.GetCharge(user.Name, kept.Key) is var charge && charge.Requests == kept.Value ? charge.Bytes : 0);
    }
}
