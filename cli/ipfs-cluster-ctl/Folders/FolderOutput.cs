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
        + ToLines(purge.RemovedPins.Select(static cid => $"{cid} is an unpinned upload or pin of the folder, and may have them."));

    public static string Format(FolderDifference difference)
    {
        var kind = difference.Kind switch { DifferenceKind.Added => "added  ", DifferenceKind.Removed => "removed", _ => "changed" };
        return $"{kind} {TerminalText.Escape(difference.Path)}{(difference.Type == EntryType.Directory ? "/" : "")}\n";
    }

    private static string FormatOthers(IEnumerable<string> cids) =>
        ToLines(cids.Select(static cid => $"{cid} has the name too, and is outside the history."));

    private static string FormatVersions(IEnumerable<FolderVersion> versions, Predicate<FolderVersion> isHead) => FormatTable(
        ["NO", "ID", "STATE", "CID", "MADE", "BY", "CHANGE"],
        versions.Select(string[] (version) =>
        [
            $"{version.Number}",
            OrDash(version.Id),
            !version.Pinned ? "unpinned" : isHead(version) ? "head" : "pinned",
            version.Cid,
            FormatDate(version),
            OrDash(version.Author),
            Describe(version),
        ]));

    private static string[] GetCells(Folder folder)
    {
        var age = folder.KeepAge is null ? null : $"{Model.GoDuration.FromTimeSpan(folder.KeepAge.ToTimeSpan())}";
        var limits = string.Join(',', new[] { folder.KeepVersions > 0 ? $"{folder.KeepVersions}" : null, age }.OfType<string>());
        var head = folder.Heads[0];
        return [folder.Name, $"{head.Number}", head.Cid, FormatDate(head), limits.Length > 0 ? limits : "all", folder.Owner];
    }

    private static string FormatDate(FolderVersion version) => version.CreateTime is { } time ? HumanReadable.Time(time) : "-";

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
