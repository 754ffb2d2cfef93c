using Cluster.Model.Configuration;

namespace Cluster.Hosting.Configuration;

/// <summary>
/// Decides where a database of the peer lies: in the configuration folder or, if <c>datastore.*.folder</c> or <c>raft.data_folder</c> names another
/// place for the data, there.
/// </summary>
public static class DatabaseFolder
{
    /// <summary>The name of the tracker's index.</summary>
    public const string TrackerName = "tracker";

    /// <summary>Files of every RocksDB database. Either one counts: a database that has lost a file must be found, and reported as damaged.</summary>
    private static readonly string[] DatabaseMarkers = ["CURRENT", "IDENTITY"];

    /// <summary>
    /// Returns the folder of a database. A database that already exists in the configuration folder stays there, because an empty one elsewhere
    /// would look like lost pins.
    /// </summary>
    /// <param name="configurationFolder">The configuration folder, absolute.</param>
    /// <param name="configuration">The configuration.</param>
    /// <param name="name">Name of the database.</param>
    public static string Get(string configurationFolder, ClusterConfiguration configuration, string name)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var local = Path.Combine(configurationFolder, name);
        if (GetConfigured(configuration) is not { } folder)
            return local;
        var configured = Path.Combine(folder, name);
        return IsDatabase(local) && !IsDatabase(configured) ? local : configured;
    }

    /// <summary>Returns a line for the user if the configured folder is not used because the database is in the configuration folder; otherwise none.</summary>
    public static IEnumerable<string> DescribeUnused(string configurationFolder, ClusterConfiguration configuration, string name)
    {
        if (GetConfigured(configuration) is { } folder && Get(configurationFolder, configuration, name) != Path.Combine(folder, name))
            yield return $"the folder {folder} is not used: the data is in {configurationFolder}. To move it, stop the peer and move the folders \"consensus\" and \"tracker\"";
    }

    /// <summary>Returns the folder for data that the user has chosen; null for the default.</summary>
    public static string? GetConfigured(ClusterConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return configuration is { DataPath.Length: > 0 } && configuration.DataPath != configuration.DefaultDataPath
            ? Path.GetFullPath(configuration.DataPath)
            : null;
    }

    private static bool IsDatabase(string folder) => DatabaseMarkers.Any(name => File.Exists(Path.Combine(folder, name)));
}
