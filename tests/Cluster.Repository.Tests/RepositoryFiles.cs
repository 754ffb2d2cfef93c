namespace Cluster.Repository.Tests;

/// <summary>The files of this repository without what builds, tests and package managers write into it.</summary>
internal static class RepositoryFiles
{
    private static readonly string[] GeneratedFolders = [".git", ".idea", ".programs", ".release", ".run", ".test", ".vs", "bin", "node_modules", "obj", "out", "TestResults"];

    public static string Root { get; } = RepositoryPaths.Root;

    /// <summary>Paths relative to the root, with slashes, of all files that are in a folder or are named by the path.</summary>
    public static IEnumerable<string> In(string path)
    {
        var full = Path.Combine(Root, path);
        return File.Exists(full) ? [path] : Walk(new DirectoryInfo(full));
    }

    public static IEnumerable<string> Projects => In("").Where(static path => Path.GetExtension(path) is ".csproj" or ".props" or ".targets");

    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    private static IEnumerable<string> Walk(DirectoryInfo folder) => folder.EnumerateFiles().Select(static file => Path.GetRelativePath(Root, file.FullName))
        .Concat(folder.EnumerateDirectories().Where(static child => child.LinkTarget is null && !GeneratedFolders.Contains(child.Name)).SelectMany(Walk));
}
