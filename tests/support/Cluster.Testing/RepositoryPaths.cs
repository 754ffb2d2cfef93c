namespace Cluster.Testing;

/// <summary>Directories of the repository in which the tests were built.</summary>
public static class RepositoryPaths
{
    /// <summary>The directory of the solution.</summary>
    public static string Root { get; } = FindRoot();

    /// <summary>The output of <c>./build</c>, or the directory in <c>CLUSTER_OUT</c>.</summary>
    public static string Programs { get; } = FromVariable("CLUSTER_OUT") ?? Path.Combine(Root, "out");

    /// <summary>Returns the directory that a variable names, relative to the root; null if the variable is not set.</summary>
    public static string? FromVariable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } path ? Path.GetFullPath(path, Root) : null;

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "Cluster.Micro.sln")))
                return folder.FullName;
        }

        throw new DirectoryNotFoundException($"no directory above {AppContext.BaseDirectory} holds Cluster.Micro.sln");
    }
}
