using System.Text.RegularExpressions;
using Cluster.Web;

namespace Cluster.Gateway.Content.Responses;

/// <summary>
/// Gives each entry of an archive a path of its own that every system can create, by the rules that <c>get</c> follows on Windows. There,
/// a backslash or a drive letter could also lead out of the unpacked folder. Not thread-safe.
/// </summary>
internal sealed partial class ZipNames
{
    private readonly Dictionary<string, string> _folders = new(StringComparer.Ordinal);

    // The last number that each path has given to an equal one. Windows and macOS ignore letter case.
    private readonly Dictionary<string, int> _taken = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the name of the top entry. It is often the title of a pin, which escapes would make hard to read.</summary>
    public static string CleanTitle(string title) => ForbiddenInTitle().Replace(title, "_");

    /// <summary>Returns the path in the archive for the path of an entry, whose folder has been added before.</summary>
    public string Add(string path, bool isDirectory)
    {
        var slash = path.LastIndexOf('/');
        var folder = slash < 0 ? string.Empty : _folders[path[..slash]] + "/";
        var name = LocalNames.Escape(path[(slash + 1)..], forWindows: true);
        var wanted = folder + name;
        var given = wanted;
        while (!_taken.TryAdd(given, 1))
            given = folder + LocalNames.AddNumber(name, ++_taken[wanted]);
        if (isDirectory)
            _folders[path] = given;
        return given;
    }

    [GeneratedRegex("""[\x00-\x1f"*/:<>?\\|]|[. ]\z""")]
    private static partial Regex ForbiddenInTitle();
}
