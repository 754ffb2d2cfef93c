using System.Buffers;
using System.Security.Cryptography;
using DurableFiles;

namespace Cluster.Backup;

internal enum FileKind
{
    Foreign,

    /// <summary>A file that operating systems, file managers, storage servers and providers leave everywhere.</summary>
    Ignored,
    Pack,
    Index,
    List,
    Manifest,
    Lock,
    Temporary,
}

/// <summary>The names of the files in a backup location, as docs/reference/backup-format.md describes them.</summary>
internal static class FileNames
{
    private const int HashLength = 64;
    private const int RandomLength = 32;

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    public static string Hash(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(SHA256.HashData(content));

    public static string Pack(string hash) => $"packs/{hash[..2]}/{hash}.car";

    public static string Index(string hash) => $"index/{hash}";

    public static string List(string hash) => $"lists/{hash}.json.gz";

    public static string Manifest(string id) => $"backups/{id}.json";

    public static string NewLock() => $"locks/{Guid.NewGuid():N}";

    public static string NewTemporary() => $"tmp/{Guid.NewGuid():N}.part";

    /// <summary>Returns the hash in the name of a pack, an index file or a list.</summary>
    public static string GetHash(string name) => name.Substring(name.LastIndexOf('/') + 1, HashLength);

    public static string GetFolder(FileKind kind) => kind switch
    {
        FileKind.Pack => "packs",
        FileKind.Index => "index",
        FileKind.List => "lists",
        FileKind.Manifest => "backups",
        FileKind.Lock => "locks",
        FileKind.Temporary => "tmp",
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };

    public static FileKind Classify(string name) => name.Split('/') switch
    {
        ["packs", { Length: 2 } start, var file] when IsHex(file, HashLength, ".car") && file[..2] == start => FileKind.Pack,
        ["index", var file] when IsHex(file, HashLength, "") => FileKind.Index,
        ["lists", var file] when IsHex(file, HashLength, ".json.gz") => FileKind.List,
        ["backups", var file] when file.Split('-') is [{ Length: 16 }, var end] && IsHex(end, 8, ".json") => FileKind.Manifest,
        ["locks", var file] when IsHex(file, RandomLength, "") => FileKind.Lock,
        ["tmp", var file] when IsHex(file, RandomLength, ".part") => FileKind.Temporary,
        var parts => Array.Exists(parts, VolumeEntries.IsOfSystem) ? FileKind.Ignored : FileKind.Foreign,
    };

    private static bool IsHex(string file, int digits, string suffix) =>
        file.Length == digits + suffix.Length && file.EndsWith(suffix, StringComparison.Ordinal)
        && !file.AsSpan(0, digits).ContainsAnyExcept(HexDigits);
}
