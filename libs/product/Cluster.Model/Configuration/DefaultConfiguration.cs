using Libp2p;

namespace Cluster.Model.Configuration;

/// <summary>Creates the configurations of <c>init</c>.</summary>
public static class DefaultConfiguration
{
    /// <summary>Creates the default configuration with the given consensus and datastore, and applies the environment variables.</summary>
    /// <param name="consensus"><c>crdt</c> or <c>raft</c>.</param>
    /// <param name="datastore"><c>pebble</c>, <c>badger3</c>, <c>badger</c> or <c>leveldb</c>; raft has none.</param>
    /// <param name="secret">32 random bytes. <c>CLUSTER_SECRET</c> overrides them.</param>
    /// <param name="context">Directory, environment variables and host name.</param>
    /// <exception cref="ConfigurationException">An environment variable has an invalid value.</exception>
    public static ClusterConfiguration Create(string consensus, string datastore, ReadOnlyMemory<byte> secret, ConfigurationContext context)
    {
        var defaults = Defaults(consensus, datastore, secret, context);
        return ConfigurationLoader.ApplyEnvironment(defaults, context);
    }

    /// <summary>Creates the same configuration without the environment variables, so that random ports can be set first.</summary>
    public static ClusterConfiguration Defaults(string consensus, string datastore, ReadOnlyMemory<byte> secret, ConfigurationContext context)
    {
        var defaults = ConfigurationLoader.Defaults(context);
        HashSet<string> present =
        [
            "api.restapi", "api.pinsvcapi", "api.ipfsproxy", "ipfs_connector.ipfshttp", "pin_tracker.stateless", "monitor.pubsubmon",
            "allocator.balanced", "informer.disk", "informer.pinqueue", "informer.tags", "observations.metrics", "observations.tracing",
            "consensus." + consensus,
        ];
        if (consensus == "crdt")
            present.Add("datastore." + datastore);
        return defaults with { Present = present, Cluster = defaults.Cluster with { Secret = secret } };
    }

    /// <summary>Sets the peers of <c>--peers</c>: they are the trusted peers (crdt) or the initial peerset (raft).</summary>
    public static ClusterConfiguration WithPeers(ClusterConfiguration configuration, IReadOnlyList<PeerId> peers)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(peers);
        return peers.Count == 0
            ? configuration
            : configuration with
            {
                Crdt = configuration.Crdt with { TrustAll = false, TrustedPeers = peers },
                Raft = configuration.Raft with { InitPeerset = peers },
            };
    }

    /// <summary>Creates the file of <c>init &lt;url&gt;</c>, which contains only the URL.</summary>
    public static string SourceOnly(string url)
    {
        var writer = new SettingsWriter();
        writer.Open('{');
        writer.Name("source");
        writer.Text(url);
        writer.Close('}');
        return writer.ToString();
    }
}
