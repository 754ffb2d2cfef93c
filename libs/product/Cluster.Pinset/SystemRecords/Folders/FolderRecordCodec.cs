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

    public static Pin ToPin(this FolderVersion version) => CreateSince(
        version.RecordCid,
        "folder version",
        version.Created,
        ("owner", version.Folder.Owner),
        ("folder", version.Folder.Name),
        ("id", version.Id),
        ("cid", version.Cid.ToString()),
        ("kind", (int)version.Kind),
        ("number", version.Number),
        ("parents", string.Join(' ', version.Parents)),
        ("paths", version.Paths.Contains("") ? "/" : string.Join(PathSeparator, version.Paths)),
        ("requests", string.Join(' ', version.Requests)),
        ("author", version.Author),
        ("message", version.Message),
        ("dropped", version.IsDropped ? 1 : 0),
        ("waspinned", version.WasPinned ? 1 : 0));

    public static Pin ToPin(this FolderLimits limits, GoTime now) => Create(
        limits.RecordCid,
        "folder limits",
        now,
        ("owner", limits.Folder.Owner),
        ("folder", limits.Folder.Name),
        ("versions", limits.Versions),
        ("seconds", (long)limits.Age.TotalSeconds));

    public static FolderVersion? ReadVersion(Pin pin) =>
        ReadKey(pin) is { } folder && ReadText(pin, "id") is var id && IsId(id) && GetVersionCid(folder, id) == pin.Cid
        && Cid.TryParse(ReadText(pin, "cid"), out var cid, out _)
        && ReadNumber(pin, "number", 1, MaxMilliseconds) is { } number && ReadTime(pin, "since") is { } since
            ? new(folder, id, cid, (FolderVersionKind)(ReadNumber(pin, "kind", 0, (int)FolderVersionKind.Merge) ?? 0))
            {
                Number = number,
                Parents = [.. ReadText(pin, "parents").Split(' ').Where(parent => IsId(parent) && parent != id).Distinct()],
                Paths = ReadText(pin, "paths") is not "/" and var paths
                    ? paths.Split(PathSeparator, StringSplitOptions.RemoveEmptyEntries)
                    : [""],
                Requests = ReadText(pin, "requests") is { Length: > 0 } keys ? keys.Split(' ') : [],
                Author = ReadText(pin, "author"),
                Created = since,
                Message = ReadText(pin, "message"),
                IsDropped = ReadText(pin, "dropped") == "1",
                WasPinned = ReadText(pin, "waspinned") == "1",
            }
            : null;

    public static FolderLimits? ReadLimits(Pin pin) =>
        ReadKey(pin) is { } folder && GetLimitsCid(folder) == pin.Cid && ReadNumber(pin, "versions", 0, int.MaxValue) is { } versions
        && ReadNumber(pin, "seconds", 0, (long)TimeSpan.MaxValue.TotalSeconds) is { } seconds
            ? new(folder, (int)versions, TimeSpan.FromSeconds(seconds))
            : null;

    internal static Cid GetVersionCid(FolderKey folder, string id) => GetCid(VersionType, folder.Owner, folder.Name, id);

    internal static Cid GetLimitsCid(FolderKey folder) => GetCid(LimitsType, folder.Owner, folder.Name);

    private static FolderKey? ReadKey(Pin pin) =>
        pin.Type == PinType.Meta && pin.Cid.Bytes.StartsWith(CidPrefix) && ReadText(pin, "folder") is { Length: > 0 } name
            ? new(ReadText(pin, "owner"), name)
            : null;

    private static Cid GetCid(byte type, params string[] parts) => Cid.FromBytes([.. CidPrefix, type, .. Hash(parts).AsSpan(0, KeyLength)]);

    private static byte[] Hash(IEnumerable<string> parts) =>
        SHA256.HashData([.. parts.SelectMany(static part => SHA256.HashData(Encoding.UTF8.GetBytes(part)))]);
}
