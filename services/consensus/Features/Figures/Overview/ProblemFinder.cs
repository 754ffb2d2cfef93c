using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;

namespace Cluster.Consensus.Figures;

/// <summary>Derives the problems and the verdict of an overview.</summary>
internal static class ProblemFinder
{
    private const int FullPercent = 90;
    private const string PeerAdvice = "Check that it runs, and that the other peers can reach it.";
    private const string DiskAdvice = "Check the disk of its IPFS daemon.";
    private const string IpfsAdvice = "Run \"ipfs-cluster-service doctor\" on that machine.";

    /// <summary>Completes an overview.</summary>
    /// <param name="overview">It has all figures, and may have problems already.</param>
    /// <param name="copies">The counted copies of the peers; empty without a count.</param>
    /// <param name="plan">The plan of a default pin; null on a follower.</param>
    /// <param name="errors">The reasons why counts have failed.</param>
    public static void Judge(Overview overview, IEnumerable<PeerCopies> copies, PlanPinResponse? plan, IEnumerable<string> errors)
    {
        var byPeer = copies.ToDictionary(holder => holder.Peer.Id);
        var problems = overview.Problems.Concat(FindInCluster(overview, plan))
            .Concat(overview.Peers.SelectMany(peer => FindOnPeer(overview, peer, byPeer.GetValueOrDefault(peer.Id))))
            .Concat(errors.Distinct().Select(error => Create(ProblemType.NotCounted, null, 0, $"A count has failed: {error}")))
            .ToList();
        overview.Problems.Clear();
        overview.Problems.Add(problems.OrderByDescending(problem => problem.Severity).ThenBy(problem => problem.Type));
        overview.Verdict = overview.Problems is [var worst, ..] ? worst.Severity
            : overview.Pins is null || overview.CountOutdated ? Verdict.Unknown
            : Verdict.Healthy;
    }

    /// <summary>Returns the severity of a kind of problem, unless it concerns a peer that is allowed to be away.</summary>
    public static Verdict GetSeverity(ProblemType type) =>
        type is ProblemType.PinsUnavailable or ProblemType.PeerAway or ProblemType.IpfsDown or ProblemType.NoMajority
            or ProblemType.SiteUnserved or ProblemType.MemberSeparated
            ? Verdict.Critical
            : Verdict.Warning;

    /// <summary>Returns the problem of a peer that has not reached the cluster at these addresses.</summary>
    public static Problem DescribeUnjoined(IEnumerable<string> addresses)
    {
        const string Advice = "Check the address, the firewall and the cluster secret.";
        var targets = string.Join(" or ", addresses);
        return Create(ProblemType.NotJoined, null, 0, $"This peer has not reached the cluster at {targets}, and works alone. {Advice}");
    }

    /// <summary>Returns the problem of a Raft peer that knows no leader and reaches too few members to elect one; otherwise null.</summary>
    public static Problem? FindLostMajority(int members, int responding) => members == 0 || responding * 2 > members ? null : Create(
        ProblemType.NoMajority,
        null,
        responding,
        $"Changes are refused, because Raft needs {(members / 2) + 1} of the {members} members and this peer reaches {responding}.");

    /// <summary>Returns the problem of a Raft member that is in another cluster or on the other side of a fork.</summary>
    public static Problem DescribeSeparated(Peer peer)
    {
        const string Advice = "The error in the log of either peer says how to join them again.";
        return Create(ProblemType.MemberSeparated, peer, 0, $"{GetName(peer)} has another Raft log than this peer. {Advice}");
    }

    /// <summary>Returns the problem of expired pins that wait for a majority.</summary>
    public static Problem DescribeWaitingExpiry(string obstacle) => Create(ProblemType.ExpiryWaits, null, 0, $"{obstacle}");

    /// <summary>Returns a problem for each peer that has been holding up the deletions of others for an hour.</summary>
    public static IEnumerable<Problem> FindWaitingDeletions(IEnumerable<Contracts.V1.PeerFigures> figures, IEnumerable<Peer> peers)
    {
        const int MaxProblems = 20;
        var ids = figures.SelectMany(static each => each.Counts?.Queue?.PeersDelayingDeletion ?? []).Distinct();
        foreach (var id in ids.Where(static id => Libp2p.PeerId.TryParse(id, out _, out _)).Take(MaxProblems))
        {
            var peer = peers.FirstOrDefault(each => each.Id == id) ?? new Peer { Id = id };
            var advice = peer.State is PeerState.Unspecified or PeerState.Unreachable
                ? $"Start it, or run \"ipfs-cluster-ctl peers drain {id}\" if it is gone for good."
                : "It is running, so check that the other peers can reach it.";
            yield return Create(ProblemType.DeletionWaits, peer, 0, $"Removed content stays until {GetName(peer)} answers. {advice}");
        }
    }

    /// <summary>Returns a problem for each peer whose garbage collection is held up.</summary>
    public static IEnumerable<Problem> FindWaitingCollections(IEnumerable<Contracts.V1.PeerFigures> peers)
    {
        foreach (var figures in peers.Where(static figures => figures.Counts is not null))
        {
            var peer = new Peer { Id = ApiFields.FormatPeer(figures.Peer.Id), Name = figures.Peer.Name };
            if (figures.Counts.AwaitedUploads is { Count: > 0, OldestSeconds: var age } uploads)
            {
                var awaited = uploads.Count == 1 ? "an upload that began" : $"{uploads.Count} uploads, of which the first began";
                yield return Create(
                    ProblemType.CollectionWaits, peer, uploads.Count,
                    $"\"ipfs gc\" waits on {GetName(peer)} for {awaited} {age} s ago. It goes on when no upload to that peer is open.");
            }
            else if (figures.Counts.CollectionObstacle is { Length: > 0 } obstacle)
            {
                yield return Create(ProblemType.CollectionWaits, peer, 0, $"{GetName(peer)} cannot collect garbage, because {obstacle}.");
            }
        }
    }

    /// <summary>Returns a problem for each peer whose clock has jumped, or whose IPFS daemon is another or cannot write.</summary>
    public static IEnumerable<Problem> FindChangedMachines(IEnumerable<Contracts.V1.PeerFigures> peers)
    {
        foreach (var figures in peers.Where(static figures => figures.Counts is not null))
        {
            var peer = new Peer { Id = ApiFields.FormatPeer(figures.Peer.Id), Name = figures.Peer.Name };
            if (figures.Counts.ClockJump is { Length: > 0 } jump)
                yield return Create(ProblemType.ClockJumped, peer, 0, $"{GetName(peer)}: {jump}");
            if (figures.Counts.IpfsReplacement is { Length: > 0 } replacement)
                yield return Create(ProblemType.IpfsReplaced, peer, 0, $"{GetName(peer)}: {replacement}");
            if (figures.Counts.StoreError is { Length: > 0 } error)
                yield return Create(ProblemType.PeerCannotStore, peer, 0, $"{GetName(peer)} cannot store anything: {error}. {DiskAdvice}");
        }
    }

    /// <summary>Returns a note for each peer whose IPFS daemon makes healing read the whole store.</summary>
    public static IEnumerable<string> FindSlowHealing(IEnumerable<Contracts.V1.PeerFigures> peers) =>
        from figures in peers
        where figures.Counts is { HealingNote.Length: > 0 }
        let peer = new Peer { Id = ApiFields.FormatPeer(figures.Peer.Id), Name = figures.Peer.Name }
        select $"{GetName(peer)} {figures.Counts.HealingNote}";

    /// <summary>Returns the problem of a site whose readers get an error.</summary>
    public static Problem DescribeUnserved(string site, string reason) => new()
    {
        Type = ProblemType.SiteUnserved,
        Severity = GetSeverity(ProblemType.SiteUnserved),
        Site = site,
        Message = $"The site {site} cannot be served. {reason}",
    };

    /// <summary>Returns a problem for each folder that has several heads, of which one at least is pinned.</summary>
    public static List<Problem> FindDivergedFolders(Pinset.PinStore state)
    {
        const int MaxProblems = 20;
        const string Advice = "Join them with \"ipfs-cluster-ctl folder merge\", or choose one with \"ipfs-cluster-ctl folder rollback\".";
        using var snapshot = state.CreateSnapshot();
        var problems = from history in snapshot.Folders.Histories.Values
                       where history.Heads.Count > 1 && history.Heads.Any(head => Pinning.FolderNames.FindClaim(snapshot, head) is not null)
                       let owner = history.Key.Owner.Length > 0 ? $" of {history.Key.Owner}" : ""
                       let option = history.Key.Owner.Length > 0 ? $" An administrator adds --owner {history.Key.Owner}." : ""
                       let count = history.Heads.Count
                       let problem = Create(
                           ProblemType.FolderDiverged, null, count,
                           $"The folder \"{history.Key.Name}\"{owner} has {count} heads. {Advice}{option}")
                       select new Problem(problem) { Folder = history.Key.Name, FolderOwner = history.Key.Owner };
        return [.. problems.Take(MaxProblems)];
    }

    private static IEnumerable<Problem> FindInCluster(Overview overview, PlanPinResponse? plan)
    {
        if (overview.Pins is { Unavailable: > 0 and var unavailable })
            yield return Create(ProblemType.PinsUnavailable, null, unavailable, $"No good copy is left of {Pins(unavailable)}.");
        if (overview.Pins is { Degraded: > 0 and var degraded })
            yield return Create(ProblemType.PinsDegraded, null, degraded, $"There are too few good copies of {Pins(degraded)}.");
        if (overview.Pins is { Unfetched: > 0 and var unfetched })
            yield return Create(ProblemType.PinsUnfetched, null, unfetched, $"The peers could not fetch {Pins(unfetched)} of users.");
        if (overview.Pins is { LastCopy: > 0 and var last })
            yield return Create(ProblemType.PinsOnLastCopy, null, last, $"Only one copy is left of {Pins(last)} while peers are missing.");
        if (overview.Pins is { BreakingRule: > 0 and var breaking })
            yield return Create(ProblemType.RuleBroken, null, breaking, $"Copies of {Pins(breaking)} break their placement rule.");
        if (overview.Pins is { LimitedByRule: > 0 and var limited })
            yield return Create(ProblemType.RuleLimits, null, limited, $"Too few peers meet the placement rule of {Pins(limited)}.");
        if (plan is { Possible: false })
            yield return Create(ProblemType.TooFewPeers, null, plan.Needed, $"{plan.Reason}");
        foreach (var job in overview.Jobs.Where(job => job is { Automatic: false, Finishing: false, Progress.BlockedPins: > 0 }))
        {
            var peer = overview.Peers.FirstOrDefault(peer => peer.Id == job.Peer);
            var blocked = job.Progress.BlockedPins;
            var subject = job.Type.ToString().ToLowerInvariant() + (peer is null ? string.Empty : " of " + GetName(peer));
            yield return Create(ProblemType.JobBlocked, peer, blocked, $"The {subject} cannot move {Pins(blocked)}.");
        }
    }

    private static IEnumerable<Problem> FindOnPeer(Overview overview, Peer peer, PeerCopies? copies)
    {
        // The count may be older than the outage.
        var name = GetName(peer);
        var held = copies is null ? 0 : copies.Absent + copies.Good + copies.Retained;

        // A volunteer comes and goes, and only the pins that are allocated to it count on its copies.
        if (UsableSpace.IsVolunteer(peer) && copies is not { Absent: > 0 }
            && (peer.State is PeerState.Unreachable or PeerState.IpfsDown || copies is { Error.Length: > 0 }))
        {
            yield break;
        }

        if (peer.State == PeerState.Unreachable)
            yield return Create(ProblemType.PeerAway, peer, held, $"{name} does not answer. {PeerAdvice}{AdviseDismissal(overview, peer)}");
        else if (peer.State == PeerState.IpfsDown)
            yield return Create(ProblemType.IpfsDown, peer, held, $"The IPFS daemon of {name} does not answer. {IpfsAdvice}");
        else if (copies is { Error.Length: > 0 })
            yield return Create(ProblemType.NotCounted, peer, 0, $"The copies of {name} are not counted: {copies.Error}");
        if ((peer.Counts?.Failed ?? copies?.Failed) is > 0 and long failed)
            yield return Create(ProblemType.CopiesFailed, peer, failed, $"{name} fails on {Pins(failed)}.");
        if (UsableSpace.IsVolunteer(peer) || overview.Problems.Any(problem => IsStoreError(problem, peer)))
            yield break;
        if (peer.Space is { CapacityBytes: > 0 } space && space.UsedBytes * 100 / space.CapacityBytes is >= FullPercent and var percent)
            yield return Create(ProblemType.PeerFull, peer, percent, $"{name} uses {percent} % of its space (StorageMax or the disk).");
    }

    private static bool IsStoreError(Problem problem, Peer peer) =>
        problem.Type == ProblemType.PeerCannotStore && problem.Peer.Id == peer.Id;

    /// <summary>A Raft member counts towards the majority until it is removed, and nothing can be changed without a majority.</summary>
    private static string AdviseDismissal(Overview overview, Peer peer) => overview.Consensus switch
    {
        _ when MayBeAway(peer) || overview.Follower => "",
        _ when overview.Problems.Any(static each => each.Type == ProblemType.NoMajority) => "",
        "raft" => $" If it is gone for good, \"ipfs-cluster-ctl peers rm {peer.Id}\" dismisses it.",
        _ => peer.Draining ? "" : $" If it is gone for good, \"ipfs-cluster-ctl peers drain {peer.Id}\" dismisses it.",
    };

    private static bool MayBeAway(Peer? peer) => peer is not null && (peer.MaintenanceEndTime is not null || UsableSpace.IsVolunteer(peer));

    private static string GetName(Peer peer) => peer.Name.Length > 0 ? peer.Name : peer.Id;

    private static string Pins(long count) => count == 1 ? "1 pin" : FormattableString.Invariant($"{count:N0} pins");

    private static Problem Create(ProblemType type, Peer? peer, long count, FormattableString message) => new()
    {
        Type = type,
        Severity = MayBeAway(peer) ? Verdict.Warning : GetSeverity(type),
        Peer = peer is null ? null : new() { Id = peer.Id, Name = peer.Name },
        Count = count,
        Message = ErrorWording.Simplify(FormattableString.Invariant(message)),
    };
}
