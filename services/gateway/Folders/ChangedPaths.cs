using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.Gateway.Folders;

/// <summary>A set of paths in a folder, each of which stands for all that is below it. Not thread-safe.</summary>
internal sealed class ChangedPaths
{
    private readonly HashSet<string> _paths = new(StringComparer.Ordinal);
    private readonly HashSet<string> _above = new(StringComparer.Ordinal);

    public ChangedPaths(IEnumerable<string> paths) => Add(paths);

    /// <summary>Lists the paths that a step may change, and those on whose content it depends.</summary>
    /// <exception cref="Grpc.Core.RpcException">One of them is not a valid path.</exception>
    public static IEnumerable<string> List(FolderStep step)
    {
        string?[] named =
        [
            step.Put?.Path, step.Link?.Path, step.MakeDirectory?.Path, step.Remove?.Path,
            step.Move?.From, step.Move?.To, step.Copy?.From, step.Copy?.To,
            .. step.Conditions.Where(static condition => !condition.Directory).Select(static condition => condition.Path),
        ];
        return named.OfType<string>().Select(static path => string.Join('/', FolderInput.ParsePath(path, "steps", mayBeRoot: true)));
    }

    public void Add(IEnumerable<string> paths)
    {
        foreach (var path in paths)
        {
            _paths.Add(path);
            _above.UnionWith(FolderPaths.ListWithParents(path));
        }
    }

    /// <summary>Returns whether the entry at a path may have changed, by itself, with a directory above it, or inside.</summary>
    public bool Touches(string path) => _above.Contains(path) || FolderPaths.ListWithParents(path).Any(_paths.Contains);
}
