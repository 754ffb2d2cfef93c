using Cluster.Hosting.PublicApi;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Checks that the paths of an upload are a walk of a tree. The importer would drop or replace entries that are not.</summary>
internal sealed class EntryPaths
{
    private const int MaxLength = 4096;

    // The directories from the root to the last entry, each with the names that it has so far.
    private readonly List<(string Name, HashSet<string> Children)> _open = [("", [])];

    /// <summary>Returns the names of a path that stays below its root.</summary>
    public static string[] Split(string path)
    {
        if (path.Length > MaxLength)
            throw ApiStatus.InvalidArgument("path", $"it has more than {MaxLength} characters");
        string[] names = [.. path.Split('/').Where(name => name is not ("" or "."))];
        return names.Contains("..") ? throw ApiStatus.InvalidArgument("path", $"\"{path}\" must not contain \"..\"") : names;
    }

    /// <summary>Takes the next entry, and returns its path as the importer needs it.</summary>
    public string Add(string path, bool isDirectory)
    {
        var names = Split(path);
        if (names.Length == 0)
            throw ApiStatus.InvalidArgument("path", $"\"{path}\" has no name");
        var depth = 0;
        while (depth < names.Length - 1 && depth + 1 < _open.Count && _open[depth + 1].Name == names[depth])
            depth++;
        _open.RemoveRange(depth + 1, _open.Count - depth - 1);
        for (; depth < names.Length; depth++)
        {
            if (!_open[depth].Children.Add(names[depth]))
            {
                var repeated = string.Join('/', names[..(depth + 1)]);
                throw ApiStatus.InvalidArgument("path", $"\"{repeated}\" came before: send each entry once, and a directory in one run");
            }

            if (isDirectory || depth < names.Length - 1)
                _open.Add((names[depth], []));
        }

        return "/" + string.Join('/', names);
    }
}
