using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Ends the requests that have expired, and the hidden ones whose successor has its copies or is gone. Both pass the
/// <see cref="RemovalGate"/>, because a peer that is cut off may lack the change that extends them. Not thread-safe.
/// </summary>
public sealed class RequestExpirer(
    IConsensus consensus, RemovalGate gate, ICopyCensus census, ClusterOptions options, TimeProvider timeProvider) : IWorker
{
    private const int PageSize = 256;

    /// <summary>
    /// The ratio of a pause to the work before it, so that many unfinished replacements leave the processor to the users.
    /// </summary>
    private const int DelayFactor = 20;

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MajorityRetryDelay = TimeSpan.FromSeconds(3);

    private Task _changed = Task.CompletedTask;

    public string Name => "request-expiry";

    public Pace FirstStep => options.FollowerMode ? Pace.Done : Pace.Busy;

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _changed = consensus.State.Owners.WhenChanged;
        var started = timeProvider.GetTimestamp();
        if (!await TryEndExpiredAsync(cancellationToken) || !await TryEndReplacedAsync(cancellationToken))
            return Pace.After(MajorityRetryDelay);

        using var snapshot = consensus.State.CreateSnapshot();
        if (snapshot.Requests.ListReplaced().Any())
            return Pace.After(Clamp(timeProvider.GetElapsedTime(started) * DelayFactor));
        if (snapshot.Owned.ListExpiring().FirstOrDefault() is not { } next)
            return Pace.Idle.NotBefore(MinDelay);
        var seconds = Math.Clamp(next.ExpireAt.UnixSeconds - timeProvider.GetUtcNow().ToUnixTimeSeconds(), 0, int.MaxValue);
        return Pace.IdleFor(Clamp(TimeSpan.FromSeconds(seconds))).NotBefore(MinDelay);
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _changed.WaitAsync(cancellationToken);

    /// <summary>Returns whether the removal of a request may be on its way. It would also remove a renewal with the same ID.</summary>
    internal static bool MayBeExpiring(PinningRequest request, DateTimeOffset now) =>
        request.ToOwnedPin(null).IsExpired(GoTime.FromDateTimeOffset(now + RemovalGate.PermitTtl));

    private static TimeSpan Clamp(TimeSpan delay) => new(Math.Clamp(delay.Ticks, MinDelay.Ticks, MaxDelay.Ticks));

    /// <summary>
    /// Removes the expired requests. Returns false if some are due by the local clock, and a majority does not confirm it.
    /// </summary>
    private async Task<bool> TryEndExpiredAsync(CancellationToken cancellationToken)
    {
        while (Read(snapshot => ListExpired(snapshot, GoTime.Now(timeProvider))).Length > 0)
        {
            if (await gate.TryGetPermitAsync(cancellationToken) is not { } permit)
                return false;
            var page = Read(snapshot => ListExpired(snapshot, permit.Time));
            if (page.Length == 0 || !await permit.TryCommitAsync(RequestPlanner.PlanRemoval(page), cancellationToken))
                return false;
        }

        return true;

        static PinningRequest[] ListExpired(StateSnapshot snapshot, GoTime now) =>
            [.. snapshot.Owned.ListExpiring().TakeWhile(request => request.ExpireAt < now).Take(PageSize)];
    }

    /// <summary>Removes the replaced versions that are no longer needed. Returns false if that waits for a majority.</summary>
    private async Task<bool> TryEndReplacedAsync(CancellationToken cancellationToken)
    {
        using var before = consensus.State.CreateSnapshot();
        foreach (var page in before.Requests.ListReplaced().Chunk(PageSize))
        {
            var successors = page.Select(before.Requests.FindSuccessor).OfType<PinningRequest>();
            var next = page.SelectMany(static request => request.Next.List()).Where(cid => before.Find(cid) is { Type: PinType.Data });
            var copies = await census.CountAsync(successors.Select(static request => request.Cid).Union(next), cancellationToken);
            if (!page.Any(request => HasEnded(before, request, copies, absenceCounts: true)))
                continue;
            if (await gate.TryGetPermitAsync(cancellationToken) is not { } permit)
                return false;

            // The changes of the majority may have given a request another successor.
            var ended = Read(after => Array.FindAll(page, request => after.Requests.FindRequest(request.Id) is { IsHidden: true } present
                && HasEnded(after, present, copies, absenceCounts: present.Parent == request.Parent)));
            if (!await permit.TryCommitAsync(RequestPlanner.PlanRemoval(ended), cancellationToken))
                return false;
        }

        return true;
    }

    private static bool HasEnded(StateSnapshot snapshot, PinningRequest replaced, Dictionary<Cid, PinCensus> copies, bool absenceCounts)
    {
        // The peers keep an old version for an unfinished one also if another party wants that, so its owner goes on paying for it.
        if (replaced.Next.List().Any(cid => !HasCopy(copies, cid) && IsWanted(snapshot, cid)))
            return false;
        if (snapshot.Requests.FindSuccessor(replaced) is not { } successor)
            return absenceCounts;

        // The shared pin may have the higher minimum of another user. Followers and leaving peers may help to reach the minimum,
        // or a pin on all peers would never reach it, but the old version is not given up on their word alone.
        var minimum = successor.Replication.Minimum;
        return HasCopy(copies, successor.HeldCid) && copies[successor.HeldCid] is var counted
            && counted.Count.Good >= (minimum > 0 ? minimum : Math.Max(1, counted.Count.Needed));
    }

    /// <summary>Returns whether a claim that somebody can see keeps a version. Replaced versions alone may form a circle.</summary>
    private static bool IsWanted(StateSnapshot snapshot, Cid version)
    {
        HashSet<Cid> seen = [version];
        for (Queue<Cid> pending = new(seen); pending.TryDequeue(out var cid);)
        {
            if (snapshot.Find(cid) is not { Type: PinType.Data } pin)
                continue;
            if (ClaimRule.GetOwn(pin) is not null)
                return true;
            foreach (var request in snapshot.Requests.ListAll(cid))
            {
                var successor = request.AwaitsSuccessor() ? snapshot.Requests.FindSuccessor(request) : request;
                if (successor?.AwaitsSuccessor() == false)
                    return true;
                foreach (var next in request.Next.List().Append(successor?.Cid ?? cid).Where(seen.Add))
                    pending.Enqueue(next);
            }
        }

        return false;
    }

    private static bool HasCopy(Dictionary<Cid, PinCensus> copies, Cid cid) =>
        copies.TryGetValue(cid, out var counted) && counted.Copies.Any(static copy => copy.IsReliable);

    private T Read<T>(Func<StateSnapshot, T> read)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return read(snapshot);
    }
}
