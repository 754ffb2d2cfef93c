using System.IO.Enumeration;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Platform;

/// <summary>Expands <c>*</c> and <c>?</c> in paths as a Unix shell does. The shells of Windows leave that to the program.</summary>
internal static class Wildcards
{
    /// <summary>Returns the paths that match, in the order of their bytes; the argument itself if nothing does.</summary>
    public static IEnumerable<string> Expand(string argument)
    {
        // The root may be \\?\C:\, whose question mark is no wildcard.
        var root = Path.GetPathRoot(argument) ?? string.Empty;
        if (argument.Contains("://", StringComparison.Ordinal) || !IsPattern(argument[root.Length..]))
            return [argument];
        IEnumerable<string> paths = [root];
        char[] separators = [Path.DirectorySeparatorChar, Path.AltDirectorySeparatorChar];
        foreach (var part in argument[root.Length..].Split(separators, StringSplitOptions.RemoveEmptyEntries))
            paths = paths.SelectMany(folder => Match(folder, part));
        return paths.Where(path => Path.EndsInDirectorySeparator(argument) ? Directory.Exists(path) : Path.Exists(path))
            .DefaultIfEmpty(argument);
    }

    private static bool IsPattern(string text) => text.AsSpan().ContainsAny('*', '?');

    private static IEnumerable<string> Match(string folder, string pattern)
    {
        if (!IsPattern(pattern))
            return [Path.Join(folder, pattern)];
        var directory = new DirectoryInfo(folder.Length > 0 ? folder : ".");
        return (directory.Exists ? directory.GetFileSystemInfos() : []).Select(static entry => entry.Name)
            .Where(name => (pattern.StartsWith('.') || !name.StartsWith('.')) && FileSystemName.MatchesSimpleExpression(pattern, name))
            .Order(Comparer<string>.Create(FolderWalk.CompareBytes))
            .Select(name => Path.Join(folder, name));
    }
}
