using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using DurableFiles;

namespace Cluster.Hosting.Stores;

/// <summary>The place at which the settings expect a store. The tracker's index is no store, because it is rebuilt when lost.</summary>
/// <param name="Name">The key of the store in the record.</param>
/// <param name="Title">Its name in messages.</param>
/// <param name="Folder">Its directory, as an absolute path.</param>
public sealed record StoreLocation(string Name, string Title, string Folder)
{
    /// <summary>The name of the repository of the peer's own Kubo. The names of its datastores begin with this and a slash.</summary>
    public const string RepositoryName = "ipfs";

    internal const string CrdtName = "consensus";

    /// <summary>Whether the directory exists and has more in it than a new file system has.</summary>
    /// <remarks>The tracker may create its index in the directory of a Raft pinset before that is inspected.</remarks>
    public bool HasData => VolumeEntries.ListData(Folder).Any(static entry => Path.GetFileName(entry) != DatabaseFolder.TrackerName);

    /// <summary>Returns the place of the pinset. Each consensus mode has its own.</summary>
    public static StoreLocation FromPinset(ClusterConfiguration configuration) => configuration.Consensus == "raft"
        ? new("raft", "the pinset", Normalize(configuration.Raft.DataPath))
        : new(CrdtName, "the pinset", Normalize(DatabaseFolder.Get(configuration.Folder, configuration, CrdtName)));

    public static StoreLocation FromRepository(string root) => new(RepositoryName, "the IPFS repository", Normalize(root));

    /// <summary>Returns the place of one of Kubo's datastores, such as <c>blocks</c>, which may be a link to another disk.</summary>
    public static StoreLocation FromDatastore(string root, string path) =>
        new($"{RepositoryName}/{path}", "a part of the IPFS repository", Normalize(Path.Combine(root, path)));

    public StoreSighting Inspect() => DirectoryMark.Read(Folder) is { } id ? new(true, id) : new(HasData, null);

    /// <summary>Returns whether an absolute path is a directory or lies below it.</summary>
    public static bool IsWithin(string path, string directory) =>
        (path + '/').StartsWith(directory.TrimEnd('/') + '/', StringComparison.Ordinal);

    internal static string Normalize(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
}
