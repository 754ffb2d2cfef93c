namespace Cluster.Connector.Deletion;

/// <summary>Recognizes the mounts of Kubo. Its configuration names only their default paths, and no command lists them.</summary>
internal static class KuboMounts
{
    /// <summary>Returns the path of a mount that may be Kubo's, or null. Kubo gives its mounts names only since 0.41.</summary>
    /// <param name="table">The lines of <c>/proc/self/mounts</c>.</param>
    public static string? Find(IEnumerable<string> table) => table.Select(static line => line.Split(' ') switch
    {
        ["/dev/fuse", var path, "fuse", ..] => path,
        ["ipfs" or "ipns" or "mfs", var path, var type, ..] when type.StartsWith("fuse", StringComparison.Ordinal) => path,
        _ => null,
    }).FirstOrDefault(static path => path is not null);
}
