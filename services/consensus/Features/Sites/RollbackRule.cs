using System.Globalization;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Sites;

/// <summary>
/// Decides which earlier versions of a site may reach readers again without being named. A rollback takes away all versions between the one
/// that it restores and itself. It does no I/O. Every list of versions has the highest number first.
/// </summary>
internal static class RollbackRule
{
    /// <summary>The time for which the assets of a version are still served after another one has replaced it.</summary>
    public static readonly TimeSpan AssetTtl = TimeSpan.FromDays(1);

    /// <summary>Returns the numbers of the versions that were rolled back.</summary>
    public static HashSet<long> ListRolledBack(IReadOnlyList<SiteVersion> versions)
    {
        var recorded = versions.SelectMany(static version => version.RolledBackNumbers.Split(' ')).ToHashSet();
        var (numbers, lowestRestored) = (new HashSet<long>(), long.MaxValue);
        foreach (var version in versions.Where(static version => !version.IsPreview))
        {
            if (version.Number > lowestRestored || recorded.Contains(version.Number.ToString(CultureInfo.InvariantCulture)))
                numbers.Add(version.Number);
            if (version is { HadCopies: true, RestoredNumber: > 0 })
                lowestRestored = Math.Min(lowestRestored, version.RestoredNumber);
        }

        return numbers;
    }

    /// <summary>Returns the version that a rollback restores by default; null if there is none.</summary>
    public static SiteVersion? FindPrevious(IReadOnlyList<SiteVersion> versions) => ListEarlier(versions).FirstOrDefault().Version;

    /// <summary>Returns the contents whose assets an open tab may still ask for.</summary>
    public static Cid[] ListRecent(IReadOnlyList<SiteVersion> versions, DateTimeOffset now) =>
        [.. ListEarlier(versions).Where(each => now - each.Replaced < AssetTtl).Select(static each => each.Version.Cid)];

    /// <summary>Returns the newest version of each content other than the served one, unless that version was rolled back.</summary>
    private static IEnumerable<(SiteVersion Version, DateTimeOffset Replaced)> ListEarlier(IReadOnlyList<SiteVersion> versions)
    {
        SiteVersion[] live = [.. versions.Where(static version => version.IsLive)];
        var rolledBack = ListRolledBack(versions);
        return live.Skip(1).Zip(live, static (version, next) => (Version: version, Replaced: next.Created))
            .DistinctBy(static each => each.Version.Cid)
            .Where(each => each.Version.Cid != live[0].Cid && !rolledBack.Contains(each.Version.Number));
    }
}
