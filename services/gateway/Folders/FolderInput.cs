using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Folders;

/// <summary>Parses the fields of requests about folders, and gives the errors of their content a status.</summary>
internal static class FolderInput
{
    private const int MaxPathLength = 4096;

    /// <summary>Returns the names of a path. Doubled slashes and dots do not count.</summary>
    /// <exception cref="RpcException">The path leads upwards, is too long, or is the root where that is not allowed.</exception>
    public static string[] ParsePath(string path, string field, bool mayBeRoot = false)
    {
        string[] names = [.. path.Split('/').Where(static name => name is not ("" or "."))];
        if (names.Contains("..") || path.Contains('\0', StringComparison.Ordinal))
            throw ApiStatus.InvalidArgument(field, "a path must not contain \"..\" or a null character");
        if (path.Length > MaxPathLength || names.Length >= ImportPath.MaxDepth)
            throw ApiStatus.InvalidArgument(field, $"a path may have {MaxPathLength} characters and {ImportPath.MaxDepth - 1} names");
        return names.Length > 0 || mayBeRoot ? names : throw ApiStatus.InvalidArgument(field, "give a path below the root of the folder");
    }

    /// <summary>Returns the settings that the blocks of a folder do not show.</summary>
    /// <exception cref="RpcException">They contradict each other or the folder.</exception>
    public static ImportOptions ParseFormat(FolderFormat? format, Cid root)
    {
        format ??= new();
        if (format.Profile.Length == 0)
            return new() { Chunker = format.Chunker, Trickle = format.Trickle, RawLeaves = format.RawLeaves };
        var profile = ImportProfile.Find(format.Profile) ?? throw ApiStatus.InvalidArgument(
            "format.profile", $"expected {string.Join(" or ", ImportProfile.All.Select(static known => known.Name))}");
        if (!format.Equals(new FolderFormat { Profile = format.Profile }))
            throw ApiStatus.InvalidArgument("format", "a profile decides how the blocks are made, so leave the other fields out");
        return profile.CidVersion == root.Version
            ? new() { Chunker = profile.Chunker, Shape = profile.Shape }
            : throw ApiStatus.InvalidArgument(
                "format.profile", $"the folder has a CID of version {root.Version}, so it was not added with this profile");
    }

    public static RpcException CreateMissingError(IEnumerable<string> path) =>
        ApiStatus.Create(StatusCode.NotFound, ErrorCause.PathNotFound, $"the folder has no entry \"{string.Join('/', path)}\"");

    /// <summary>Returns the error for a path that is not as a step requires.</summary>
    public static RpcException CreateConflictError(IEnumerable<string> path, FolderEntry? present, string text)
    {
        var facts = new Dictionary<string, string> { ["path"] = string.Join('/', path) };
        if (present is { } entry)
            facts["cid"] = $"{entry.Cid}";
        var status = new Status(StatusCode.FailedPrecondition, $"\"{facts["path"]}\" {text}");
        return ApiStatus.WithDetails(status.ToException(ErrorCause.PathConflict).WithFacts(facts));
    }

    public static RpcException CreateDirectoryError(IEnumerable<string> path) => ApiStatus.Create(
        StatusCode.FailedPrecondition,
        ErrorCause.IsDirectory,
        $"\"{string.Join('/', path)}\" is a directory. To remove it with its contents, add -r, or recursive=true in the API");

    /// <summary>Returns the error for the client; null for an unexpected exception.</summary>
    public static RpcException? Translate(Exception error) => error switch
    {
        RpcException known => known,
        MissingBlockException => ApiStatus.Create(StatusCode.Unavailable, ErrorCause.NoCopyAvailable, error.Message),
        ImportException { Kind: ImportErrorKind.InvalidOption } =>
            ApiStatus.Create(StatusCode.InvalidArgument, ErrorCause.InvalidAddOption, error.Message),
        ImportException or InvalidDataException or FormatException or MultihashException =>
            ApiStatus.Create(StatusCode.FailedPrecondition, ErrorCause.Unspecified, error.Message),
        AddException => ApiStatus.Create(StatusCode.Aborted, error.GetCause(), error.Message),
        _ => null,
    };

    /// <summary>Runs the work of a method, and translates its errors.</summary>
    public static async Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception error) when (error is not RpcException && Translate(error) is { } translated)
        {
            throw translated;
        }
    }
}
