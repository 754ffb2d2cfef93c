using System.Security.Cryptography;
using System.Text;
using Cluster.Model;
using Ipld;
using static Cluster.Pinset.SystemRecords.SystemRecordCodec;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Converts the versions and the limits of folders to and from meta-pins. Each reader returns null for any other pin.</summary>
/// <remarks>The name of the folder is a field and not the name of the pin, because an older peer would take that for a version.</remarks>
public static class FolderRecordCodec
{
    private const byte VersionType = (byte)'v';
    private const byte LimitsType = (byte)'l';
    private const int KeyLength = 16;
    private const int IdLength = 16;

    /// <summary>No path contains it, because no name in a path is empty.</summary>
    private const string PathSeparator = "//";

    /// <summary>Start of every CID: version 1, raw, an identity hash of 31 bytes. A type and a key of 16 bytes follow.</summary>
    internal static readonly byte[] CidPrefix = [1, 0x55, 0, 31, .. "cluster-folder"u8];

    /// <summary>Returns the ID of a version. The same parts give the same ID, so two peers can write one record.</summary>
    public static string CreateId(params IEnumerable<string> parts) =>
        string.Concat(Hash(parts).Take(IdLength).Select(static value => (char)('a' + (value % 26))));

    public static bool IsId(string text) => text.Length == IdLength && text.All(char.IsAsciiLetterLower);

    /// <summary>
    /// A peer of 2.5.0 reads only <c>paths</c> and <c>waspinned</c>, and drops the other fields when it rewrites the record. These two are
    /// therefore written so that such a peer, and any reader after it, ends and overwrites no more than the full record allows.
    /// </summary>
    public static Pin ToPin(this FolderVersion version) => CreateSince(
        version.RecordCid,
        "folder version",
        version.Created,
        [
            ("owner", version.Folder.Owner),
            ("folder", version.Folder.Name),
            ("id", version.Id),
            ("cid", version.Cid.ToString()),
            ("kind", (int)version.Kind),
            ("number", version.Number),
            ("parents", string.Join(' ', version.Parents)),
            ("paths", FormatPaths(version.CoveringPaths)),
            .. ListPurgeFields(version),
            ("requests", string.Join(' ', version.Requests)),
            .. ListPushFields(version),
            ("author", version.Author),
            ("message", version.Message),
            ("dropped", version.IsDropped ? 1 : 0),
            ("waspinned", version.IsKept ? 1 : 0),
            ("kept", version.IsKept ? 1 : 0),
            .. ListSizeFields(version),
            .. ListRestoreFields(version),
        ]);

    /// <summary>A peer of 2.5.0 would end what the calendar rules keep, so it sees no limit at all in a record that has them.</summary>
    public static Pin ToPin(this FolderLimits limits, GoTime now) => Create(
        limits.RecordCid,
        "folder limits",
        now,
        [
            ("owner", limits.Folder.Owner),
            ("folder", limits.Folder.Name),
            ("versions", limits.Calendar.IsSet ? 0 : limits.Versions),
            ("seconds", limits.Calendar.IsSet ? 0 : (long)limits.Age.TotalSeconds),
            .. ListCalendarFields(limits),
        ]);

    public static FolderVersion? ReadVersion(Pin pin) =>
        ReadKey(pin) is { } folder && ReadText(pin, "id") is var id && IsId(id) && GetVersionCid(folder, id) == pin.Cid
        && Cid.TryParse(ReadText(pin, "cid"), out var cid, out _)
        && ReadNumber(pin, "number", 1, MaxMilliseconds) is { } number && ReadTime(pin, "since") is { } since
            ? new(folder, id, cid, ReadKind(pin))
            {
                Number = number,
                Parents = [.. ReadText(pin, "parents").Split(' ').Where(parent => IsId(parent) && parent != id).Distinct()],
                Paths = ParsePaths(ReadText(pin, ReadText(pin, "purged").Length > 0 ? "unpurged" : "paths")),
                PurgedDirectories = [.. SplitPaths(ReadText(pin, "purged")).Select(static directory => directory[1..])],
                Requests = ReadText(pin, "requests") is { Length: > 0 } keys ? keys.Split(' ') : [],
                PushSource = ReadText(pin, "source"),
                Author = ReadText(pin, "author"),
                Created = since,
                Message = ReadText(pin, "message"),
                IsDropped = ReadText(pin, "dropped") == "1",
                IsKept = ReadMark(pin),
                AddedBytes = ReadNumber(pin, "added", 0, long.MaxValue),
                RestoredSeconds = ReadNumber(pin, "restored", 0, long.MaxValue) ?? 0,
            }
            : null;

    public static FolderLimits? ReadLimits(Pin pin)
    {
        if (ReadKey(pin) is not { } folder || GetLimitsCid(folder) != pin.Cid)
            return null;
        var calendar = new CalendarRules(ReadCount(pin, "daily") ?? 0, ReadCount(pin, "weekly") ?? 0, ReadCount(pin, "monthly") ?? 0);
        return ReadCount(pin, calendar.IsSet ? "last" : "versions") is { } versions
            && ReadNumber(pin, calendar.IsSet ? "age" : "seconds", 0, (long)TimeSpan.MaxValue.TotalSeconds) is { } seconds
                ? new(folder, versions, TimeSpan.FromSeconds(seconds)) { Calendar = calendar }
                : null;
    }

    internal static Cid GetVersionCid(FolderKey folder, string id) => GetCid(VersionType, folder.Owner, folder.Name, id);

    internal static Cid GetLimitsCid(FolderKey folder) => GetCid(LimitsType, folder.Owner, folder.Name);

    /// <summary>Each directory gets a dot before it, because that of the root is empty.</summary>
    private static (string, IConvertible)[] ListPurgeFields(FolderVersion version) => version.PurgedDirectories.Count == 0 ? [] :
    [
        ("unpurged", FormatPaths(version.Paths)),
        ("purged", string.Join(PathSeparator, version.PurgedDirectories.Select(static directory => $".{directory}"))),
    ];

    private static (string, IConvertible)[] ListSizeFields(FolderVersion version) =>
        version.AddedBytes is { } bytes ? [("added", bytes)] : [];

    private static (string, IConvertible)[] ListRestoreFields(FolderVersion version) =>
        version.RestoredSeconds > 0 ? [("restored", version.RestoredSeconds)] : [];

    private static (string, IConvertible)[] ListPushFields(FolderVersion version) =>
        version.PushSource.Length == 0 ? [] : [("source", version.PushSource)];

    private static (string, IConvertible)[] ListCalendarFields(FolderLimits limits) => !limits.Calendar.IsSet ? [] :
    [
        ("last", limits.Versions),
        ("age", (long)limits.Age.TotalSeconds),
        ("daily", limits.Calendar.Daily),
        ("weekly", limits.Calendar.Weekly),
        ("monthly", limits.Calendar.Monthly),
    ];

    private static string FormatPaths(IEnumerable<string> paths) => paths.Contains("") ? "/" : string.Join(PathSeparator, paths);

    private static string[] ParsePaths(string text) => text == "/" ? [""] : SplitPaths(text);

    private static string[] SplitPaths(string text) => text.Split(PathSeparator, StringSplitOptions.RemoveEmptyEntries);

    private static int? ReadCount(Pin pin, string key) => (int?)ReadNumber(pin, key, 0, int.MaxValue);

    private static FolderVersionKind ReadKind(Pin pin) =>
        (FolderVersionKind)(ReadNumber(pin, "kind", 0, (int)FolderVersionKind.Merge) ?? 0);

    /// <summary>A record without the field is from 2.5.0. What that release spares counts as kept, so that an upgrade ends none.</summary>
    private static bool ReadMark(Pin pin) => ReadText(pin, "kept") is { Length: > 0 } mark
        ? mark != "0"
        : ReadText(pin, "waspinned") == "1"
            || ReadKind(pin) is not (FolderVersionKind.Change or FolderVersionKind.Rollback or FolderVersionKind.Merge);

    private static FolderKey? ReadKey(Pin pin) =>
        pin.Type == PinType.Meta && pin.Cid.Bytes.StartsWith(CidPrefix) && ReadText(pin, "folder") is { Length: > 0 } name
            ? new(ReadText(pin, "owner"), name)
            : null;

    private static Cid GetCid(byte type, params string[] parts) => Cid.FromBytes([.. CidPrefix, type, .. Hash(parts).AsSpan(0, KeyLength)]);

    private static byte[] Hash(IEnumerable<string> parts) =>
        SHA256.HashData([.. parts.SelectMany(static part => SHA256.HashData(Encoding.UTF8.GetBytes(part)))]);
}
