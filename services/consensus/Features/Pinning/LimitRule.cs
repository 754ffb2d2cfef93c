using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Decides which versions the limits of a folder end. No I/O.</summary>
internal static class LimitRule
{
    /// <summary>Returns limits with the changes that a request has.</summary>
    public static FolderLimits With(this FolderLimits limits, Api.UpdateFolderRequest request) => limits with
    {
        Versions = request.HasKeepVersions ? request.KeepVersions : limits.Versions,
        Age = request.KeepAge?.ToTimeSpan() ?? limits.Age,
        Calendar = new(
            request.HasKeepDaily ? request.KeepDaily : limits.Calendar.Daily,
            request.HasKeepWeekly ? request.KeepWeekly : limits.Calendar.Weekly,
            request.HasKeepMonthly ? request.KeepMonthly : limits.Calendar.Monthly),
    };

    public static FolderLimits GetLimits(this StateSnapshot snapshot, FolderKey folder) =>
        snapshot.Folders.Limits.GetValueOrDefault(folder, new(folder));

    /// <summary>Lists the versions that have not ended and are pinned, the newest first.</summary>
    public static IEnumerable<FolderVersion> ListLive(StateSnapshot snapshot, FolderHistory history) =>
        history.Versions.Where(version => !version.IsDropped && FolderNames.FindClaim(snapshot, version) is not null);

    /// <summary>Lists the versions beyond some limits, the newest first, even if something spares them.</summary>
    public static List<FolderVersion> ListBeyond(StateSnapshot snapshot, FolderLimits limits, DateTimeOffset? now) =>
        snapshot.Folders.Find(limits.Folder) is { } history ? ListBeyond(history, ListLive(snapshot, history), limits, now) : [];

    /// <summary>Lists the versions beyond some limits, the newest first. A folder with several heads has none.</summary>
    /// <param name="history">The folder.</param>
    /// <param name="live">Its versions that have not ended and are pinned, the newest first.</param>
    /// <param name="limits">The limits.</param>
    /// <param name="now">The time; null if it is not known, so that no version is too old.</param>
    public static List<FolderVersion> ListBeyond(
        FolderHistory history, IEnumerable<FolderVersion> live, FolderLimits limits, DateTimeOffset? now)
    {
        if (history.Heads is not [var head] || !limits.IsSet)
            return [];
        var followedAt = new Dictionary<string, DateTimeOffset>();
        foreach (var version in history.Versions)
        {
            foreach (var parent in version.Parents)
                followedAt.TryAdd(parent, version.Created);
        }

        // Any peer may apply the rules, so they must not depend on its time zone.
        var versions = live.ToList();
        var dated = limits.Calendar.Keep(versions, static each => each.Created, TimeZoneInfo.Utc)
            .Select(static each => each.Id).ToHashSet();
        return [.. versions.Where((version, index) => version.Id != head.Id && !dated.Contains(version.Id) && !IsRecent(version, index))];

        bool IsRecent(FolderVersion version, int index) => (limits.Versions > 0 || limits.Age > TimeSpan.Zero)
            && (limits.Versions == 0 || index < limits.Versions)
            && (limits.Age == TimeSpan.Zero || !IsOld(version));

        // The later of the two dates counts, so that one clock which is behind shortens nothing.
        bool IsOld(FolderVersion version) => now - version.Created > limits.Age && now - followedAt[version.Id] > limits.Age;
    }

    /// <summary>Selects those of the versions beyond the limits that end.</summary>
    /// <param name="beyond">The versions.</param>
    /// <param name="safest">The newest version that has its copies; null if none has a copy, so that all stay.</param>
    public static IEnumerable<FolderVersion> SelectEnding(IEnumerable<FolderVersion> beyond, FolderVersion? safest) =>
        safest is null ? [] : beyond.Where(version => !version.IsKept && version.Id != safest.Id);

    /// <summary>Does the same, but also spares what the folder needs once its head has expired.</summary>
    public static IEnumerable<FolderVersion> SelectEnding(StateSnapshot snapshot, List<FolderVersion> beyond, FolderVersion? safest) =>
        beyond is [var any, ..] ? SelectEnding(beyond, safest).Except(ListOutlasting(snapshot, snapshot.Folders.Find(any.Folder)!)) : [];

    /// <summary>Lists the newest version that outlasts the head, and the one that lasts longest; none if no version outlasts it.</summary>
    private static FolderVersion[] ListOutlasting(StateSnapshot snapshot, FolderHistory history)
    {
        var end = GetEnd(history.Heads[0]);
        var later = end == long.MaxValue ? [] : ListLive(snapshot, history).Where(version => GetEnd(version) > end).ToList();
        return later is [var newest, ..] ? [newest, later.MaxBy(GetEnd)!] : [];

        long GetEnd(FolderVersion version) => FolderNames.FindClaim(snapshot, version)?.Options is not { } options ? long.MinValue
            : options.HasExpiry ? options.ExpireAt.UnixSeconds
            : long.MaxValue;
    }
}
