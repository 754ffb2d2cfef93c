using System.Globalization;
using Ipld;

namespace Cluster.Hosting.Stores;

/// <summary>The directory in which the peer's own Kubo keeps each block as a file, in the format of flatfs. Thread-safe.</summary>
/// <remarks>A file is named by the hash alone, so all CIDs with that hash share it, whatever their codec.</remarks>
public sealed class BlockFolder
{
    private const string Extension = ".data";

    private readonly Func<string, string> _getShard;

    private BlockFolder(string root, Func<string, string> getShard) => (Root, _getShard) = (root, getShard);

    public string Root { get; }

    /// <summary>The directory of the <see cref="BlockTrash"/>.</summary>
    public string TrashRoot => Path.Join(Root, ".trash");

    /// <summary>Opens a directory by its file <c>SHARDING</c>. Returns null if that is missing, or names an unknown rule.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static BlockFolder? TryOpen(string root) =>
        Path.Combine(root, "SHARDING") is var path && File.Exists(path) && ParseSharding(File.ReadAllText(path)) is { } getShard
            ? new(root, getShard)
            : null;

    /// <summary>Returns the hash in the name of a block's file. Returns false for any other file.</summary>
    public static bool TryParseFileName(ReadOnlySpan<char> name, out Multihash hash)
    {
        hash = default;
        var bytes = new byte[name.Length];
        return name.EndsWith(Extension, StringComparison.Ordinal) && Base32.TryDecode(name[..^Extension.Length], bytes, out var length)
            && Multihash.TryFromBytes(bytes.AsSpan(0, length), out hash, out _) && name.SequenceEqual(GetFileName(hash));
    }

    public static string GetFileName(Multihash hash) => Base32.EncodeUpper(hash.Bytes) + Extension;

    /// <summary>Returns the place of a block's file. A block with an identity hash has no file, because its CID contains it.</summary>
    public string GetPath(Multihash hash)
    {
        var key = Base32.EncodeUpper(hash.Bytes);
        return Path.Join(Root, _getShard(key), key + Extension);
    }

    /// <summary>Returns the place of a block's file while it is in the trash.</summary>
    public string GetTrashPath(Multihash hash) => Path.Join(TrashRoot, GetFileName(hash));

    private static Func<string, string>? ParseSharding(string text) =>
        text.Trim().Split('/') is ["", "repo", "flatfs", "shard", "v1", var rule, var digits]
        && byte.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var length) && length > 0
            ? rule switch
            {
                "prefix" => key => key.PadRight(length, '_')[..length],
                "suffix" => key => key.PadLeft(length, '_')[^length..],
                "next-to-last" => key => key.PadLeft(length + 1, '_')[^(length + 1)..^1],
                _ => null,
            }
            : null;
}
