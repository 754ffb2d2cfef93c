using Cluster.Consensus.Census;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Users;

/// <summary>The progress of a content on its holders, and the rule for giving it up. No I/O.</summary>
/// <param name="HasCopy">Whether any peer has, or has had, all of it.</param>
/// <param name="IsCertain">Whether all holders that count have reported that they lack it.</param>
/// <param name="Bytes">Its size if there is a copy, otherwise the furthest progress; 0 if unknown.</param>
public readonly record struct FetchState(bool HasCopy, bool IsCertain, long Bytes)
{
    // Sums of sizes must not overflow.
    private const ulong MaxBytes = 1UL << 44;

    /// <summary>Whether the content may have had a copy, and lost it, before this peer began to watch. It is then no first fetch.</summary>
    public bool MayHaveHadCopy { get; init; }

    /// <summary>Whether a holder has joined late, and the earlier ones may be able to tell it that there has never been a copy.</summary>
    public bool AwaitsProof { get; init; }

    /// <summary>The shortest time for which a holder has searched. It is null if all are older peers, which do not report it.</summary>
    public TimeSpan? SearchTime { get; init; }

    /// <summary>Combines the reports. The numbers of untrusted peers count only without a trusted holder, and then the lowest.</summary>
    /// <param name="copies">The reports.</param>
    /// <param name="isTrusted">Whether a peer is trusted.</param>
    /// <param name="hadCopy">Whether the pinset itself records an earlier copy.</param>
    public static FetchState FromCopies(IReadOnlyList<PeerCopy> copies, Func<PeerId, bool> isTrusted, bool hadCopy = false)
    {
        var trusted = copies.Where(copy => isTrusted(copy.Peer)).ToArray();
        var counted = trusted.Length > 0 ? trusted : copies;
        var hasCopy = hadCopy || copies.Any(CopyQuestions.WasEverWhole);

        // A follower that is gone or has failed a sample has no size, and would keep the lowest at 0 for as long as it is allocated.
        var sizes = counted.Where(copy => !(hasCopy && copy.State == CopyState.Absent))
            .Select(copy => (long)Math.Min(hasCopy ? copy.Size : copy.FetchedBytes, MaxBytes)).DefaultIfEmpty();
        var isCertain = counted.Count > 0 && counted.All(copy => copy.State is CopyState.Waiting or CopyState.Failed);
        var searchTime = counted.Min(copy => copy.SearchTime);
        return new(hasCopy, isCertain, trusted.Length > 0 ? sizes.Max() : sizes.Min()) { SearchTime = searchTime };
    }

    public static bool IsOverQuota(User user, long usedBytes) => user.MaxBytes > 0 && usedBytes > user.MaxBytes;

    public static bool IsLate(PinningRequest request, User user, DateTimeOffset now) =>
        user.FetchTimeout > TimeSpan.Zero && now - request.Id.Created.ToDateTimeOffset() > user.FetchTimeout;

    /// <summary>Returns the reason to give up a request of <see cref="SizeQueue.Fetching"/>, or null.</summary>
    /// <param name="request">The request.</param>
    /// <param name="size">The bytes that are known of its content.</param>
    /// <param name="user">Its owner.</param>
    /// <param name="usedBytes">The bytes that the owner uses, without replaced versions.</param>
    /// <param name="now">The current time.</param>
    public string? FindFailure(PinningRequest request, long size, User user, long usedBytes, DateTimeOffset now)
    {
        // An upload is on its peers before their trackers know it. Only what it links beyond its own blocks and its base
        // is fetched.
        if (HasCopy || (request.Size > 0 && Bytes <= Math.Max(request.Size, request.RetainedSize)))
            return null;
        if (IsOverQuota(user, usedBytes) && (IsCertain || Bytes > 0))
            return $"{Denials.QuotaExceeded}the content does not fit into the {SizeText.Format(user.MaxBytes)} of {user.Name}";

        // A request that waits in a queue has not been searched for, however old it is.
        return IsLate(request, user, now) && !(SearchTime < user.FetchTimeout) && IsCertain && !MayHaveHadCopy && size == 0
            ? $"no part of the content was found within {GoDuration.FromTimeSpan(user.FetchTimeout)}"
            : null;
    }
}
