using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Folders;

/// <summary>An argument of <c>folder</c>: a folder, and a path below its root.</summary>
/// <param name="Folder">The name or the CID by which the argument gives the folder.</param>
/// <param name="Cid">The version that this means now.</param>
/// <param name="Path">The names below the root, joined by slashes.</param>
internal sealed record FolderPath(string Folder, string Cid, string Path)
{
    /// <summary>The ID of the version if the argument has the form <c>NAME@VERSION</c>; otherwise empty.</summary>
    public string Version { get; private init; } = string.Empty;

    public bool EndsWithSlash { get; private init; }

    /// <summary>Only the peer can tell where the name ends, because a name may contain slashes.</summary>
    /// <exception cref="CommandException">The text leads upwards.</exception>
    public static async Task<FolderPath> ResolveAsync(Invocation invocation, string text, CancellationToken cancellationToken)
    {
        if (text.Length == 0 || text.Split('/').Contains(".."))
            throw new CommandException("", $"\"{text}\" must begin with the name or the CID of a pin, and must not contain \"..\".");

        // Only a link is decoded. In any other path, spaces and percent signs belong to the names.
        var isLink = (text.StartsWith('/') || text.Contains("://", StringComparison.Ordinal)) && CidArgument.IsContent(text);
        var name = isLink && CidArgument.ParseContent(text) is var (cid, path) ? $"{cid}/{path}" : text;
        var request = new ResolveNameRequest { Name = name, Owner = invocation.Text("owner") };
        var found = await CtlContext.Get(invocation).Client.CallAsync<ResolvedName>(request, cancellationToken);
        return new(found.Name.Length > 0 ? found.Name : found.Cid, found.Cid, Join(found.Path))
        {
            Version = text.StartsWith(found.Name + "@", StringComparison.Ordinal) ? found.Version?.Id ?? "" : "",
            EndsWithSlash = text.Split('/')[^1] is "" or ".",
        };
    }

    /// <summary>Resolves the arguments of a command, which must lie in one folder.</summary>
    /// <exception cref="CommandException">They do not, or there is none.</exception>
    public static async Task<List<FolderPath>> ResolveAllAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        List<FolderPath> paths = [];
        foreach (var argument in invocation.Arguments)
            paths.Add(await ResolveAsync(invocation, argument, cancellationToken));
        return paths.Count > 0 && paths.TrueForAll(paths[0].HasSameFolder)
            ? paths
            : throw new CommandException("parsing arguments", "give paths within one folder, such as photos/old.jpg");
    }

    /// <summary>Returns whether another argument gives the same folder, and the same version of it or none.</summary>
    public bool HasSameFolder(FolderPath other) => Folder == other.Folder && Version == other.Version;

    /// <summary>Joins paths, and drops their empty names and dots.</summary>
    public static string Join(params IEnumerable<string> paths) =>
        string.Join('/', paths.SelectMany(static path => path.Split('/')).Where(static name => name is not ("" or ".")));
}
