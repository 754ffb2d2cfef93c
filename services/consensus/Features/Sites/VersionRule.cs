using System.Globalization;
using Cluster.Consensus.Census;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Sites;

/// <summary>
/// Decides how versions are numbered, when they become live and when they are dropped. It does no I/O. Every list of versions has the
/// highest number first.
/// </summary>
internal static class VersionRule
{
    /// <summary>The most versions of a site, without its previews.</summary>
    public const int MaxVersions = 100;

    /// <summary>The previews that a site keeps.</summary>
    public const int KeptPreviews = 20;

    /// <summary>The most previews of a site. There are more than it keeps only until the oldest have been dropped.</summary>
    public const int MaxPreviews = 2 * KeptPreviews;

    /// <summary>The rejected versions that a site keeps, so that a build that keeps failing does not fill it.</summary>
    public const int KeptRejections = 10;

    public static readonly TimeSpan PreviewTtl = TimeSpan.FromDays(7);

    /// <summary>The time after which a version no longer becomes live.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromDays(1);

    /// <summary>
    /// The time after which a version that never became live is dropped. The hour between the two lets every peer learn of a version that
    /// became live at the last moment. Otherwise one peer could drop it while another drops its predecessor.
    /// </summary>
    public static readonly TimeSpan UnfinishedTtl = WaitTimeout + TimeSpan.FromHours(1);

    public static long GetNextNumber(IReadOnlyList<SiteVersion> versions, DateTimeOffset now) =>
        Math.Max(now.ToUnixTimeMilliseconds(), versions.Count > 0 ? versions[0].Number + 1 : 1);

    public static int GetNextShortNumber(IReadOnlyList<SiteVersion> versions) =>
        versions.Select(static version => version.ShortNumber).DefaultIfEmpty().Max() + 1;

    /// <summary>Returns the short number of a version; 0 if it has none, or if a concurrent publication has got the same one.</summary>
    public static int GetShortNumber(IReadOnlyList<SiteVersion> versions, SiteVersion version) =>
        versions.Any(other => other.ShortNumber == version.ShortNumber && other.Id != version.Id) ? 0 : version.ShortNumber;

    /// <summary>Returns why a version has failed; null if it is live or may still become so.</summary>
    public static string? GetFailure(SiteVersion version, DateTimeOffset now) => version switch
    {
        { IsRejected: true } => $"it was rejected: {version.Errors.Split('\n')[0]}",
        { IsWaiting: true } when now - version.Created >= WaitTimeout => "the content did not get readable copies within a day",
        _ => version.Failure,
    };

    /// <summary>Returns the version that makes a new one needless, because it gives readers the same; null if there is none.</summary>
    /// <param name="versions">The versions of the site.</param>
    /// <param name="wanted">The new version.</param>
    /// <param name="now">The current time.</param>
    public static SiteVersion? FindSame(IReadOnlyList<SiteVersion> versions, SiteVersion wanted, DateTimeOffset now)
    {
        // Only the newest counts. A waiting version would replace an older one, and "sites promote" takes the newest preview.
        var newest = wanted.IsPreview
            ? versions.FirstOrDefault(static version => version.IsPreview)
            : versions.FirstOrDefault(version => !version.IsPreview && GetFailure(version, now) is null);
        return newest is not null && GetFailure(newest, now) is null && newest.Cid == wanted.Cid && newest.HasWebStyle == wanted.HasWebStyle
            && (newest.IsReady || newest.SkipsBadRules == wanted.SkipsBadRules) && newest.PreviewName == wanted.PreviewName
            && !(newest.IsPreview && now - newest.Created >= PreviewTtl)
                ? newest
                : null;
    }

    /// <summary>Returns the version with a short or long number or an ID, or the newest preview of a name; otherwise null.</summary>
    public static SiteVersion? Find(IReadOnlyList<SiteVersion> versions, string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? versions.FirstOrDefault(version => version.Number == number || (number > 0 && GetShortNumber(versions, version) == number))
            : versions.FirstOrDefault(version => version.Id.ToString() == text || (text.Length > 0 && version.PreviewName == text));

    /// <summary>
    /// Returns the version that the next upload builds on; null if there is none. That is the newest content, even after a rollback and
    /// even of a preview. Versions with one common base would each be charged whole when that is dropped, but those of a chain are not.
    /// </summary>
    public static SiteVersion? FindBase(IReadOnlyList<SiteVersion> versions) =>
        versions.Where(static version => version is { IsReady: true, RestoredNumber: 0 }).Reverse()
            .DistinctBy(static version => version.Cid).LastOrDefault()
        ?? versions.FirstOrDefault(static version => version.Failure is null);

    /// <summary>
    /// Returns the versions that a site no longer needs, the highest number first. The served version is never among them, because no
    /// live version is above it.
    /// </summary>
    /// <param name="site">The site; null if it was removed while these versions were published through another peer.</param>
    /// <param name="versions">Its versions.</param>
    /// <param name="now">The current time.</param>
    public static IEnumerable<SiteVersion> ListSurplus(Site? site, IReadOnlyList<SiteVersion> versions, DateTimeOffset now)
    {
        var (liveAbove, previewsAbove, rejectedAbove) = (0, 0, 0);
        var namesAbove = new HashSet<string>();
        foreach (var version in versions)
        {
            // A name keeps only its newest readable preview, so that a busy branch does not push out the previews of the others.
            if (namesAbove.Contains(version.PreviewName))
            {
                yield return version;
                continue;
            }

            if (version is { IsReady: true, PreviewName.Length: > 0 })
                namesAbove.Add(version.PreviewName);
            var age = now - version.Created;
            var isReplaced = version.IsPreview ? previewsAbove >= KeptPreviews || age >= PreviewTtl : liveAbove >= site?.Keep;
            var isAbandoned = (!version.HadCopies && age >= UnfinishedTtl) || (version.IsRejected && rejectedAbove >= KeptRejections);
            if (site is null || isReplaced || isAbandoned)
                yield return version;
            liveAbove += version.IsLive ? 1 : 0;
            previewsAbove += version is { IsPreview: true, IsRejected: false } ? 1 : 0;
            rejectedAbove += version.IsRejected ? 1 : 0;
        }
    }

    /// <summary>Returns the good copies of a version's content and the number that it needs to become live.</summary>
    /// <remarks>
    /// Gateways read only from trusted peers, so one of the copies must be on such a peer. With the factor -1 the version waits for all
    /// trusted peers that are up, so that neither a slow follower nor a dead machine blocks publishing.
    /// </remarks>
    public static (int Good, int Needed) CountCopies(ReplicationFactors factors, PinCensus counted, Func<PeerId, bool> isTrusted)
    {
        PeerCopy[] trusted = [.. counted.Copies.Where(copy => isTrusted(copy.Peer) && copy.State != CopyState.Absent)];
        var good = trusted.Count(static copy => copy.State.IsReportedWhole());
        return factors.IsAllPeers
            ? (good, Math.Max(1, trusted.Length))
            : (good > 0 ? counted.Count.Good : 0, Math.Max(1, factors.Minimum));
    }
}
