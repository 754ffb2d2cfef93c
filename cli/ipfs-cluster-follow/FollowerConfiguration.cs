using Cluster.Hosting;
using Cluster.Migration;
using Cluster.Model;
using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Follow;

/// <summary>
/// Changes the published configuration for a follower: it runs in follower mode, and only its libp2p port is open to other hosts.
/// </summary>
internal static class FollowerConfiguration
{
    /// <summary>Environment of the services. It overrides variables of the user, which the services apply to the configuration again.</summary>
    public static IReadOnlyDictionary<string, string> Environment { get; } = new Dictionary<string, string>
    {
        ["CLUSTER_FOLLOWERMODE"] = "true",
        ["CLUSTER_METRICS_ENABLESTATS"] = "false",
        ["CLUSTER_TRACING_ENABLETRACING"] = "false",
        [ServiceOptions.RepoGcClosedVariable] = "1",
    };

    /// <summary>Returns a line for each key and variable that has no effect.</summary>
    /// <param name="configuration">The result of <see cref="Create"/>.</param>
    /// <param name="given">The variables of the user.</param>
    public static string[] DescribeIgnored(ClusterConfiguration configuration, IReadOnlyDictionary<string, string> given) =>
    [
        .. IneffectiveSettings.Describe(configuration),
        .. IneffectiveSettings.DescribeVariables(configuration, given.ExceptBy(Environment.Keys, static each => each.Key).ToDictionary()),
        .. from forced in Environment
           where given.TryGetValue(forced.Key, out var value) && !value.Equals(forced.Value, StringComparison.OrdinalIgnoreCase)
           select $"{forced.Key} has no effect: a follower sets it itself",
    ];

    /// <summary>Returns the configuration of the follower.</summary>
    /// <exception cref="StartupException">The cluster does not use CRDT consensus.</exception>
    public static ClusterConfiguration Create(ClusterConfiguration published, Follower follower)
    {
        // v1.1.6 uses the default CRDT settings in this case, which trust every peer.
        if (published.Consensus != "crdt")
        {
            throw new StartupException(
                "creating CRDT component",
                published.Consensus == "raft"
                    ? "this is the configuration of a Raft cluster: only clusters with CRDT consensus can be followed"
                    : "the configuration must have a section \"crdt\" in \"consensus\", and no other one");
        }

        var defaults = ConfigurationLoader.Defaults(follower.CreateContext());
        return published with
        {
            Source = null,
            Present = published.Present
                .Where(static component => !component.StartsWith("api.", StringComparison.Ordinal) && !component.StartsWith("datastore.", StringComparison.Ordinal))
                .Concat(["api.restapi", $"datastore.{FindDatastore(published, follower)}"])
                .ToHashSet(StringComparer.Ordinal),
            Cluster = published.Cluster with { FollowerMode = true },
            RestApi = defaults.RestApi with { HttpListenAddresses = [Multiaddr.Parse(follower.SocketAddress)] },
            // The publisher does not know the disks of this machine.
            Pebble = defaults.Pebble,
            Badger3 = defaults.Badger3,
            Badger = defaults.Badger,
            LevelDb = defaults.LevelDb,
            Metrics = published.Metrics with { EnableStats = false },
            Tracing = published.Tracing with { EnableTracing = false },
        };
    }

    /// <summary>
    /// Returns the datastore whose data v1.1.6 has left, so that it is taken over. All are replaced by the same database. The publisher may have chosen
    /// another one since v1.1.6 last ran here.
    /// </summary>
    private static string FindDatastore(ClusterConfiguration published, Follower follower) =>
        DataFolder.Kinds.Where(static kind => kind != "raft").OrderByDescending(kind => kind == published.Datastore)
            .FirstOrDefault(kind => new DataFolder(kind, Path.Combine(follower.Folder.Root, kind)).HasData, "pebble");
}
