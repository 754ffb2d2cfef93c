namespace Cluster.Hosting;

/// <summary>The release of Cluster.Micro. Clients and peers are told another number, that of v1.1.6, because they compare it.</summary>
public static class Release
{
    /// <summary>The number that the packages have.</summary>
    public static string Number => typeof(Release).Assembly.GetName().Version!.ToString(3);

    /// <summary>
    /// The commit of the sources; empty if it is unknown. The executable sets it at its start, so that a commit changes no library.
    /// </summary>
    public static string Commit { get; set; } = "";

    /// <summary>The name of the product with its number and commit.</summary>
    public static string Description => $"Cluster.Micro {Number}{(Commit.Length > 0 ? $" (commit {Commit})" : "")}";
}
