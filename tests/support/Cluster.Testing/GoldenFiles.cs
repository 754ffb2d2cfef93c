using System.Text.Json.Nodes;

namespace Cluster.Testing;

/// <summary>
/// The recordings of v1.1.6. They come from the directory in <c>GOLDEN</c> where it has them, and else from <c>tests/data/golden</c>.
/// A recording that both lack is an error, so that no test passes for lack of cases.
/// </summary>
public static class GoldenFiles
{
    private static readonly string Committed = Path.Combine(RepositoryPaths.Root, "tests", "data", "golden");
    private static readonly string Preferred = RepositoryPaths.FromVariable("GOLDEN") ?? Committed;

    /// <summary>Whether <c>GOLDEN</c> names other recordings, which need not have cases of every kind.</summary>
    public static bool AreReplaced => Preferred != Committed;

    /// <summary>Returns the path of a file or directory.</summary>
    public static string GetPath(params string[] parts) =>
        GetCandidates(Path.Combine(parts)).FirstOrDefault() ?? throw Missing(Path.Combine(parts));

    /// <summary>Returns a path in <c>tests/data/golden</c>, for tests that rely on the content of one particular recording.</summary>
    public static string GetCommittedPath(params string[] parts) => Path.Combine([Committed, .. parts]);

    /// <summary>Returns the paths of the files of a directory, sorted; at least one.</summary>
    public static IReadOnlyList<string> Files(string folder, string pattern = "*.json") => GetCandidates(folder)
        .Select(path => Directory.GetFiles(path, pattern).Order(StringComparer.Ordinal).ToArray())
        .FirstOrDefault(files => files.Length > 0) ?? throw Missing($"{folder}/{pattern}");

    /// <summary>Returns the text of a file.</summary>
    public static string Text(string path) => File.ReadAllText(GetPath(path));

    /// <summary>Returns the content of a JSON file.</summary>
    public static JsonNode Read(string path) => JsonNode.Parse(Text(path))!;

    /// <summary>Returns the objects of an array in a JSON file; at least one.</summary>
    public static IReadOnlyList<JsonObject> Cases(string path, string array) => GetCandidates(path)
        .Select(file => JsonNode.Parse(File.ReadAllText(file))![array]?.AsArray().Select(node => node!.AsObject()).ToArray())
        .FirstOrDefault(cases => cases is { Length: > 0 }) ?? throw Missing($"\"{array}\" in {path}");

    private static IEnumerable<string> GetCandidates(string path) => Directory.Exists(Preferred)
        ? new[] { Path.Combine(Preferred, path), Path.Combine(Committed, path) }.Where(Path.Exists)
        : throw new DirectoryNotFoundException($"GOLDEN names {Preferred}, which is no directory");

    private static FileNotFoundException Missing(string name) => new($"the recordings lack {name}");
}
