namespace Cluster.Model.Configuration;

/// <summary>Tells which settings of the user have no effect, and why. A configuration of <c>init</c> has none.</summary>
public static class IneffectiveSettings
{
    private const string OwnDatabase = "the data is kept in a database of Cluster.Micro, which needs no options";

    /// <summary>Settings that have no effect, with the reason. A group or component stands for all its settings.</summary>
    private static readonly Dictionary<string, string> Reasons = new(StringComparer.Ordinal)
    {
        ["cluster.pubsub.seen_messages_ttl"] = "messages are remembered for 30 minutes, as in v1.1.6",
        ["consensus.crdt.batching.max_batch_age"] = "pins are committed at once, together with those that arrive in the meantime",
        ["consensus.crdt.datastore_namespace"] = "the pinset has a database of its own",
        ["consensus.raft.commit_timeout"] = "changes are sent to the other peers at once",
        ["consensus.raft.leader_lease_timeout"] = "reads need no lease of the leader",
        ["consensus.raft.snapshot_interval"] = "snapshots are made when the log is long enough",
        ["consensus.raft.datastore_namespace"] = "the data has a database of its own",
        ["observations.metrics.reporting_interval"] = "metrics are current whenever they are requested",
        ["datastore.pebble"] = OwnDatabase,
        ["datastore.badger"] = OwnDatabase,
        ["datastore.badger3"] = OwnDatabase,
        ["datastore.leveldb"] = OwnDatabase,
    };

    /// <summary>Returns a line for each of them.</summary>
    public static IEnumerable<string> Describe(ClusterConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var changed = GetChanged(configuration)
            .Select(static path => (Path: path, Reason: GetReason(path)))
            .Where(static setting => setting.Reason is not null)
            .GroupBy(static setting => setting.Reason!, static setting => setting.Path)
            .Select(static group => UnreadSettings.Describe(string.Join(", ", group), group.Key));
        return [.. configuration.UnreadSettings, .. DescribeListenAddresses(configuration.Cluster), .. changed];
    }

    /// <summary>Returns a line for each key that one of these variables overrides, and for each of them that changes nothing.</summary>
    /// <param name="configuration">The configuration, which was loaded with at least these variables.</param>
    /// <param name="variables">The variables of the user, without those that a program has added.</param>
    public static IEnumerable<string> DescribeVariables(ClusterConfiguration configuration, IReadOnlyDictionary<string, string> variables) =>
        VariableEffects.Describe(configuration, variables);

    /// <summary>Returns why a setting has no effect; null if it has one.</summary>
    internal static string? GetReason(string path)
    {
        if (path.StartsWith("datastore.", StringComparison.Ordinal) && path.EndsWith(".folder", StringComparison.Ordinal))
            return null;
        for (var end = path.Length; end > 0; end = path.LastIndexOf('.', end - 1))
        {
            if (Reasons.TryGetValue(path[..end], out var reason))
                return reason;
        }

        return null;
    }

    // QUIC is not mentioned: configurations of init contain such an address, and v1.1.6 does not listen on it either.
    private static IEnumerable<string> DescribeListenAddresses(ClusterSection cluster) =>
        from address in cluster.ListenAddresses.Except(cluster.SupportedListenAddresses)
        let text = address.ToString()
        where !text.Contains("/quic", StringComparison.Ordinal)
        let reason = text.StartsWith("/dns", StringComparison.Ordinal) ? "it needs an IP address instead of the name" : "peers listen on TCP, and on WebSocket without TLS"
        select UnreadSettings.Describe($"{text} in cluster.listen_multiaddress", reason);

    /// <summary>Returns the paths of the settings that do not have their default value, of the components in the file.</summary>
    private static IEnumerable<string> GetChanged(ClusterConfiguration configuration)
    {
        var defaults = ConfigurationLoader.Defaults(new ConfigurationContext { Folder = configuration.Folder });
        foreach (var ((schema, values), (_, byDefault)) in ComponentList.GetValues(configuration).Zip(ComponentList.GetValues(defaults)))
        {
            var component = schema.Section == "cluster" ? "cluster" : $"{schema.Section}.{schema.Name}";
            if (component != "cluster" && !configuration.Runs(component))
                continue;
            foreach (var path in schema.GetPaths())
            {
                if (!RawSettings.AreEqual(values[path], byDefault[path]))
                    yield return $"{component}.{path}";
            }
        }
    }
}
