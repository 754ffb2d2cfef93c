using System.Text;
using System.Text.RegularExpressions;
using Cluster.Web;

namespace Cluster.Gateway.Content.Responses;

/// <summary>
/// Gives each entry of an archive a path of its own that every system can create, by the rules that <c>get</c> follows on Windows. There,
/// a backslash or a drive letter could also lead out of the unpacked folder. Not thread-safe.
/// </summary>
internal sealed partial class ZipNames
{
    // A place in a dictionary that has just grown, and the header of a string.
    private const int BytesPerName = 80;

    // The comment of an archive has at most 64 KiB, and a character takes up to three bytes.
    private const int MaxListedLength = 16_000;

    private readonly StringBuilder _listed = new();
    private readonly Stack<Folder> _open = new([new Folder(Path: "", GivenPath: "")]);
    private long _changed;

    /// <summary>The memory of the names that are kept. Those of a folder are forgotten when the walk leaves it.</summary>
    public long HeldBytes { get; private set; }

    /// <summary>Returns the name of the top entry. It is often the title of a pin, which escapes would make hard to read.</summary>
    public static string CleanTitle(string title) => ForbiddenInTitle().Replace(title, "_");

    /// <summary>Returns the path in the archive for the path of an entry. Entries must come in the order of a depth-first walk.</summary>
    public string Add(string path, bool isDirectory)
    {
        var nameStart = path.LastIndexOf('/') + 1;
        while (!path.AsSpan(0, nameStart).SequenceEqual(_open.Peek().Path))
        {
            if (_open.Count == 1)
                throw new InvalidDataException($"{path} does not follow its directory in the archive");
            HeldBytes -= _open.Pop().Taken.Keys.Sum(GetBytes);
        }

        var folder = _open.Peek();
        var wanted = LocalNames.FitEverywhere(path[nameStart..]);
        var given = wanted;
        while (!folder.Taken.TryAdd(given, 1))
            given = LocalNames.AddNumber(wanted, ++folder.Taken[wanted]);
        HeldBytes += GetBytes(given);
        if (!path.AsSpan(nameStart).SequenceEqual(given))
            NoteChange(folder.GivenPath + given);
        if (isDirectory)
            _open.Push(new(path + "/", folder.GivenPath + given + "/"));
        return folder.GivenPath + given;
    }

    /// <summary>Returns the comment of the archive, which lists the first entries whose names were changed; empty without any.</summary>
    public string DescribeChanges() => _changed == 0 ? string.Empty : FormattableString.Invariant(
        $"Names that were changed so that every system can create them: {_changed}. A character such as ? is written as %3F.{_listed}");

    private void NoteChange(string givenPath)
    {
        _changed++;
        if (_listed.Length + givenPath.Length < MaxListedLength)
            _listed.Append('\n').Append(givenPath);
    }

    private static long GetBytes(string name) => BytesPerName + (sizeof(char) * name.Length);

    [GeneratedRegex("""[\x00-\x1f"*/:<>?\\|]|[. ]\z""")]
    private static partial Regex ForbiddenInTitle();

    /// <summary>A folder that the walk is in. Both paths end with a slash, except those of the archive itself.</summary>
    private sealed record Folder(string Path, string GivenPath)
    {
        /// <summary>The last number that each name has given to an equal one. Windows and macOS ignore letter case.</summary>
        public Dictionary<string, int> Taken { get; } = new(StringComparer.OrdinalIgnoreCase);
    }
}
