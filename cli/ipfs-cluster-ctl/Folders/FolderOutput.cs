using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using static Cluster.Ctl.Output.SiteOutput;

namespace Cluster.Ctl.Folders;

/// <summary>Folders, their versions and their differences as text.</summary>
internal static class FolderOutput
{
    public static string Format(IReadOnlyCollection<Folder> folders) =>
        FormatTable(["FOLDER", "VERSION", "CID", "CHANGED", "KEEP", "OWNER"], folders.Select(GetCells))
        + ToLines(folders.Where(static folder => folder.Heads.Count > 1)
            .Select(static folder => $"{folder.Name}{(folder.Owner.Length > 0 ? $" of {folder.Owner}" : "")} has {folder.Heads.Count} "
                + "heads, which \"folder merge\" joins."));

    public static string Format(ListFolderVersionsResponse list) =>
        FormatVersions(list.Versions, version => list.Folder.Heads.Any(head => head.Id == version.Id)) + FormatOthers(list.OtherPins);

    public static string Format(PurgeFolderPathsResponse purge) => (purge.Purged.Count + purge.OtherPins.Count == 0
        ? "No version has these paths.\n"
        : "These versions have the paths, or are unpinned and may have them:\n"
            + FormatVersions(purge.Purged, version => version.Id == purge.Version?.Id) + FormatOthers(purge.OtherPins))
        + ToLines(purge.RemovedPins.Select(static cid => $"{cid} is an unpinned upload or pin of the folder, and may have them."))
        + ToLines(purge.Uploads.Select(static upload => $"{upload} is an unfinished upload that has blocks of them, and is discarded."));

    /// <summary>Returns the folder with its new limits, and after a dry run the versions that they would end.</summary>
    public static string Format(UpdateFolderResponse update) =>
        Format([update.Folder]) + (update.Ending.Count > 0 ? $"\n{FormatVersions(update.Ending, static _ => false)}" : "");

    public static string Format(FolderDifference difference)
    {
        var kind = difference.AttributesOnly ? "touched" : Describe(difference.Kind);
        return $"{kind,-7} {TerminalText.Escape(difference.Path)}{(difference.Type == EntryType.Directory ? "/" : "")}\n";
    }

    /// <summary>Returns the versions that have changed a path. The entry of an unpinned one is not known.</summary>
    public static string Format(IEnumerable<PathVersion> changes) => FormatTable(
        ["NO", "ID", "MADE", "BY", "PATH", "SIZE", "CHANGE"],
        changes.Select(static string[] (change) =>
        [
            $"{change.Version.Number}",
            OrDash(change.Version.Id),
            FormatDate(change.Version),
            OrDash(change.Version.Author),
            change.Version.Pinned ? Describe(change.Kind) : "unpinned",
            change.Type == EntryType.File ? HumanReadable.Bytes((ulong)change.SizeBytes) : "-",
            Describe(change.Version),
        ]));

    private static string Describe(DifferenceKind kind) =>
        kind switch { DifferenceKind.Added => "added", DifferenceKind.Removed => "removed", _ => "changed" };

    private static string FormatOthers(IEnumerable<string> cids) =>
        ToLines(cids.Select(static cid => $"{cid} has the name too, and is outside the history."));

    private static string FormatVersions(IEnumerable<FolderVersion> versions, Predicate<FolderVersion> isHead) => FormatTable(
        ["NO", "ID", "STATE", "CID", "MADE", "BY", "ADDED", "CHANGE"],
        versions.Select(string[] (version) =>
        [
            $"{version.Number}",
            OrDash(version.Id),
            !version.Pinned ? "unpinned" : isHead(version) ? "head" : version.Ended ? "ended" : version.Kept ? "kept" : "pinned",
            version.Cid,
            FormatDate(version),
            OrDash(version.Author),
            version.HasAddedBytes ? HumanReadable.Bytes((ulong)version.AddedBytes) : "-",
            Describe(version),
        ]));

    private static string[] GetCells(Folder folder)
    {
        string?[] rules =
        [
            folder.KeepVersions > 0 ? $"{folder.KeepVersions}" : null,
            folder.KeepAge is { } age ? FormatAge(age.ToTimeSpan()) : null,
            folder.KeepDaily > 0 ? $"{folder.KeepDaily} daily" : null,
            folder.KeepWeekly > 0 ? $"{folder.KeepWeekly} weekly" : null,
            folder.KeepMonthly > 0 ? $"{folder.KeepMonthly} monthly" : null,
        ];
        var limits = string.Join(',', rules.OfType<string>());
        var head = folder.Heads[0];
        return [folder.Name, $"{head.Number}", head.Cid, FormatDate(head), limits.Length > 0 ? limits : "all", folder.Owner];
    }

    private static string FormatDate(FolderVersion version) => version.CreateTime is { } time ? HumanReadable.Time(time) : "-";

    private static string FormatAge(TimeSpan age) =>
        age.Ticks % TimeSpan.TicksPerDay == 0 ? $"{age.Days}d" : $"{Model.GoDuration.FromTimeSpan(age)}";

    private static string Describe(FolderVersion version) => version switch
    {
        { Message.Length: > 0 } => version.Message.Split('\n')[0],
        { Kind: FolderVersionKind.First } => "(first version)",
        { Kind: FolderVersionKind.Add } => "(add)",
        { Kind: FolderVersionKind.Update } => "(pin update)",
        { Kind: FolderVersionKind.Rollback } => "(rollback)",
        { Kind: FolderVersionKind.Merge } => "(merge)",
        { Paths: [var only] } => only,
        { Paths: [var first, ..] } => $"{first} and {HumanReadable.Count(version.Paths.Count - 1, "other path")}",
        _ => string.Empty,
    };
}
