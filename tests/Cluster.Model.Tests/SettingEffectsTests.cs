using System.Text.Json.Nodes;
using Cluster.Model.Configuration;

namespace Cluster.Model.Tests;

/// <summary>No setting is without effect silently: each has the effect of v1.1.6, or the start explains why not.</summary>
public sealed class SettingEffectsTests
{
    /// <summary>Every key in the sections of v1.1.6. <c>SettingReachTests</c> has those of our own sections.</summary>
    private const string Table = """
        allocator.balanced.allocate_by                       effect
        api.ipfsproxy.extract_headers_extra                  effect
        api.ipfsproxy.extract_headers_path                   effect
        api.ipfsproxy.extract_headers_ttl                    effect
        api.ipfsproxy.idle_timeout                           effect
        api.ipfsproxy.listen_multiaddress                    effect
        api.ipfsproxy.log_file                               effect
        api.ipfsproxy.max_header_bytes                       effect
        api.ipfsproxy.node_https                             effect
        api.ipfsproxy.node_multiaddress                      effect
        api.ipfsproxy.read_header_timeout                    effect
        api.ipfsproxy.read_timeout                           effect
        api.ipfsproxy.write_timeout                          effect
        api.ipfsproxy.ssl_cert_file                          effect
        api.ipfsproxy.ssl_key_file                           effect
        api.ipfsproxy.basic_auth_credentials                 effect
        api.pinsvcapi.basic_auth_credentials                 effect
        api.pinsvcapi.cors_allow_credentials                 effect
        api.pinsvcapi.cors_allowed_headers                   effect
        api.pinsvcapi.cors_allowed_methods                   effect
        api.pinsvcapi.cors_allowed_origins                   effect
        api.pinsvcapi.cors_exposed_headers                   effect
        api.pinsvcapi.cors_max_age                           effect
        api.pinsvcapi.headers                                effect
        api.pinsvcapi.http_listen_multiaddress               effect
        api.pinsvcapi.http_log_file                          effect
        api.pinsvcapi.id                                     effect
        api.pinsvcapi.idle_timeout                           effect
        api.pinsvcapi.libp2p_listen_multiaddress             effect
        api.pinsvcapi.max_header_bytes                       effect
        api.pinsvcapi.private_key                            effect
        api.pinsvcapi.read_header_timeout                    effect
        api.pinsvcapi.read_timeout                           effect
        api.pinsvcapi.ssl_cert_file                          effect
        api.pinsvcapi.ssl_key_file                           effect
        api.pinsvcapi.write_timeout                          effect
        api.restapi.basic_auth_credentials                   effect
        api.restapi.cors_allow_credentials                   effect
        api.restapi.cors_allowed_headers                     effect
        api.restapi.cors_allowed_methods                     effect
        api.restapi.cors_allowed_origins                     effect
        api.restapi.cors_exposed_headers                     effect
        api.restapi.cors_max_age                             effect
        api.restapi.headers                                  effect
        api.restapi.http_listen_multiaddress                 effect
        api.restapi.http_log_file                            effect
        api.restapi.id                                       effect
        api.restapi.idle_timeout                             effect
        api.restapi.libp2p_listen_multiaddress               effect
        api.restapi.max_header_bytes                         effect
        api.restapi.private_key                              effect
        api.restapi.read_header_timeout                      effect
        api.restapi.read_timeout                             effect
        api.restapi.ssl_cert_file                            effect
        api.restapi.ssl_key_file                             effect
        api.restapi.write_timeout                            effect
        cluster.announce_multiaddress                        effect
        cluster.connection_manager.grace_period              effect
        cluster.connection_manager.high_water                effect
        cluster.connection_manager.low_water                 effect
        cluster.dial_peer_timeout                            effect
        cluster.disable_repinning                            effect
        cluster.enable_relay_hop                             effect
        cluster.follower_mode                                effect
        cluster.id                                           effect
        cluster.leave_on_shutdown                            effect
        cluster.listen_multiaddress                          effect
        cluster.mdns_interval                                effect
        cluster.monitor_ping_interval                        effect
        cluster.no_announce_multiaddress                     effect
        cluster.peer_addresses                               effect
        cluster.peer_watch_interval                          effect
        cluster.peername                                     effect
        cluster.peerstore_file                               effect
        cluster.pin_only_on_trusted_peers                    effect
        cluster.pin_only_on_untrusted_peers                  effect
        cluster.pin_recover_interval                         effect
        cluster.private_key                                  effect
        cluster.pubsub.d_factor                              effect
        cluster.pubsub.flood_publish                         effect
        cluster.pubsub.heartbeat_interval                    effect
        cluster.pubsub.history_gossip                        effect
        cluster.pubsub.history_length                        effect
        cluster.pubsub.seen_messages_ttl                     explained
        cluster.replication_factor_max                       effect
        cluster.replication_factor_min                       effect
        cluster.resource_manager.enabled                     effect
        cluster.resource_manager.file_descriptors_limit      effect
        cluster.resource_manager.memory_limit_bytes          effect
        cluster.secret                                       effect
        cluster.state_sync_interval                          effect
        consensus.crdt.batching.max_batch_age                explained
        consensus.crdt.batching.max_batch_size               effect
        consensus.crdt.batching.max_queue_size               effect
        consensus.crdt.cluster_name                          effect
        consensus.crdt.datastore_namespace                   explained
        consensus.crdt.peerset_metric                        effect
        consensus.crdt.max_history_bytes                     effect
        consensus.crdt.rebroadcast_interval                  effect
        consensus.crdt.repair_interval                       effect
        consensus.crdt.trusted_peers                         effect
        consensus.raft.backups_rotate                        effect
        consensus.raft.commit_retries                        effect
        consensus.raft.commit_retry_delay                    effect
        consensus.raft.commit_timeout                        explained
        consensus.raft.data_folder                           effect
        consensus.raft.datastore_namespace                   explained
        consensus.raft.election_timeout                      effect
        consensus.raft.heartbeat_timeout                     effect
        consensus.raft.init_peerset                          effect
        consensus.raft.leader_lease_timeout                  explained
        consensus.raft.max_append_entries                    effect
        consensus.raft.network_timeout                       effect
        consensus.raft.snapshot_interval                     explained
        consensus.raft.snapshot_threshold                    effect
        consensus.raft.trailing_logs                         effect
        consensus.raft.wait_for_leader_timeout               effect
        informer.disk.metric_ttl                             effect
        informer.disk.metric_type                            effect
        informer.pinqueue.metric_ttl                         effect
        informer.pinqueue.weight_bucket_size                 effect
        informer.tags.metric_ttl                             effect
        informer.tags.tags                                   effect
        ipfs_connector.ipfshttp.connect_swarms_delay         effect
        ipfs_connector.ipfshttp.informer_trigger_interval    effect
        ipfs_connector.ipfshttp.ipfs_request_timeout         effect
        ipfs_connector.ipfshttp.node_multiaddress            effect
        ipfs_connector.ipfshttp.pin_timeout                  effect
        ipfs_connector.ipfshttp.repogc_timeout               effect
        ipfs_connector.ipfshttp.unpin_disable                effect
        ipfs_connector.ipfshttp.api_auth                     effect
        ipfs_connector.ipfshttp.unpin_timeout                effect
        monitor.pubsubmon.check_interval                     effect
        observations.metrics.enable_stats                    effect
        observations.metrics.prometheus_endpoint             effect
        observations.metrics.reporting_interval              explained
        observations.tracing.enable_tracing                  effect
        observations.tracing.jaeger_agent_endpoint           effect
        observations.tracing.sampling_prob                   effect
        observations.tracing.service_name                    effect
        pin_tracker.stateless.concurrent_pins                effect
        pin_tracker.stateless.max_pin_queue_size             effect
        pin_tracker.stateless.priority_pin_max_age           effect
        pin_tracker.stateless.priority_pin_max_retries       effect
        datastore.badger.folder                              effect
        datastore.badger.gc_discard_ratio                    explained
        datastore.badger.gc_interval                         explained
        datastore.badger.gc_sleep                            explained
        datastore.badger.badger_options.*                    explained
        datastore.badger3.folder                             effect
        datastore.badger3.gc_discard_ratio                   explained
        datastore.badger3.gc_interval                        explained
        datastore.badger3.gc_sleep                           explained
        datastore.badger3.badger_options.*                   explained
        datastore.leveldb.folder                             effect
        datastore.leveldb.leveldb_options.*                  explained
        datastore.pebble.folder                              effect
        datastore.pebble.pebble_options.*                    explained
        """;

    /// <summary>Words in the names of recorded rows with keys and variables that v1.1.6 does not read.</summary>
    private static readonly string[] NotRead = ["unknown", "maptracker", "numpin", "RestAPI", "raft/datastore_namespace", "underscored env", "cluster/PeerName", "duplicate by case"];

    [Fact]
    public void Every_key_has_an_effect_or_an_explanation()
    {
        var table = Table.Split('\n').Select(row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToDictionary(row => row[0], row => row[1]);
        var actual = ComponentList.Schemas.SelectMany(schema => schema.GetPaths().Select(path => schema.IsTopLevel ? $"{schema.Section}.{path}" : $"{schema.Section}.{schema.Name}.{path}"))
            .Where(path => !SettingTable.All.Any(own => path.StartsWith(own.FullName + ".", StringComparison.Ordinal)))
            .GroupBy(path => table.ContainsKey(path) ? path : path[..(path.LastIndexOf('.') + 1)] + "*")
            .ToDictionary(group => group.Key, group => string.Join('/', group.Select(path => IneffectiveSettings.GetReason(path) is null ? "effect" : "explained").Distinct()));
        Assert.Equal(table.OrderBy(row => row.Key, StringComparer.Ordinal), actual.OrderBy(row => row.Key, StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Category", "Golden")]
    public void Only_changed_settings_without_effect_are_explained()
    {
        var table = GoldenFiles.Read("cli/config.json").AsObject();
        Golden.All(
            table["rows"]!.AsArray().Select(row => row!.AsObject()).Where(row => row["error"] is null && row["text"] is null),
            row => Golden.Of(row, "name")!,
            row =>
            {
                var environment = (row["env"]?.AsObject() ?? []).ToDictionary(e => e.Key, e => e.Value!.GetValue<string>());
                var loaded = Load(ConfigurationGoldenTests.Patched(table["bases"]![Golden.Of(row, "base")!]!, row["patch"]?.AsObject()).ToJsonString(), environment);
                var changed = (row["changed"]?.AsObject() ?? []).Select(change => change.Key);
                var expected = changed.Where(path => loaded.Runs(string.Join('.', path.Split('.')[..2])) || path.StartsWith("cluster.", StringComparison.Ordinal))
                    .Where(path => IneffectiveSettings.GetReason(path) is not null);
                var lines = string.Join('\n', IneffectiveSettings.Describe(loaded));
                var isQuiet = !changed.Contains("cluster.listen_multiaddress") && !NotRead.Any(word => Golden.Of(row, "name")!.Contains(word, StringComparison.Ordinal));
                return expected.FirstOrDefault(path => !lines.Contains(path, StringComparison.Ordinal)) is { } missing ? $"{missing} is not explained: {lines}"
                    : isQuiet && !expected.Any() && lines.Length > 0 ? $"too much: {lines}"
                    : null;
            });
    }

    [Theory]
    [InlineData("crdt")]
    [InlineData("raft")]
    [InlineData("badger")]
    [InlineData("badger3")]
    [InlineData("leveldb")]
    public void A_generated_file_starts_without_a_warning(string name) =>
        Assert.Empty(IneffectiveSettings.Describe(Load(GoldenFiles.Text($"files/service.{name}.json"))));

    [Theory]
    [InlineData("cluster", "peers", "[\"/ip4/192.0.2.1/tcp/9096\"]", "cluster.peers has no effect: peers are named in cluster.peer_addresses or in the file \"peerstore\"")]
    [InlineData("cluster", "replication_factor", "2", "cluster.replication_factor has no effect: use cluster.replication_factor_min and cluster.replication_factor_max")]
    [InlineData("cluster", "replication_factor_mim", "2", "cluster.replication_factor_mim has no effect: there is no such key. Did you mean replication_factor_min?")]
    [InlineData("cluster", "min_retention", "\"720h\"", "cluster.min_retention has no effect: there is no such key here. Did you mean replicas.min_retention?")]
    [InlineData("cluster", "colour", "1", "cluster.colour has no effect: there is no such key")]
    [InlineData("cluster", "Bootstrap", "[]", null)]
    [InlineData("api.restapi", "listen_multiaddress", "\"/ip4/127.0.0.1/tcp/9094\"", "api.restapi.listen_multiaddress has no effect: use api.restapi.http_listen_multiaddress")]
    [InlineData("pin_tracker", "maptracker", "{}", "pin_tracker.maptracker has no effect: use pin_tracker.stateless")]
    [InlineData("informer", "numpin", "{\"metric_ttl\":\"10s\"}", "informer.numpin has no effect: use informer.pinqueue")]
    [InlineData("consensus", "CRDT", "{}", "consensus.CRDT has no effect: the component is written \"crdt\"")]
    [InlineData("cluster", "listen_multiaddress", "[\"/ip4/0.0.0.0/tcp/9096\",\"/ip4/0.0.0.0/tcp/9097/wss\"]", "/ip4/0.0.0.0/tcp/9097/wss in cluster.listen_multiaddress has no effect: peers listen on TCP, and on WebSocket without TLS")]
    [InlineData("cluster", "listen_multiaddress", "[\"/ip4/0.0.0.0/tcp/9097/ws\"]", null)]
    public void A_key_that_is_not_read_is_named(string section, string key, string value, string? expected)
    {
        var json = JsonNode.Parse(GoldenFiles.Text("files/service.crdt.json"))!;
        section.Split('.').Aggregate(json, (at, name) => at[name]!)[key] = JsonNode.Parse(value);
        Assert.Equal(expected is null ? [] : [expected], IneffectiveSettings.Describe(Load(json.ToJsonString())));
    }

    [Theory]
    [InlineData("CLUSTER_REPLICATION_FACTOR_MIN", "the variable is CLUSTER_REPLICATIONFACTORMIN")]
    [InlineData("CLUSTER_RESTAPI_LISTENMULTIADDRESS", "use api.restapi.http_listen_multiaddress")]
    [InlineData("CLUSTER_CRDT_TRUSTED", "there is no such variable")]
    [InlineData("CLUSTER_SECRTE", "there is no such variable. Did you mean CLUSTER_SECRET?")]
    [InlineData("CLUSTER_MIN_RETENTION", "there is no such variable. Did you mean CLUSTER_REPLICAS_MINRETENTION?")]
    [InlineData("CLUSTER_REPLICAS_MINRETENTON", "there is no such variable. Did you mean CLUSTER_REPLICAS_MINRETENTION?")]
    [InlineData("CLUSTER_IP", null)]
    [InlineData("CLUSTER_SERVICE_HOST", null)]
    [InlineData("CLUSTER_BOOTSTRAP", null)]
    public void A_variable_that_is_not_read_is_named(string variable, string? reason) => Assert.Equal(
        reason is null ? [] : [$"{variable} has no effect: {reason}"],
        IneffectiveSettings.Describe(Load(GoldenFiles.Text("files/service.crdt.json"), new() { [variable] = "2" })));

    [Fact]
    public void A_batch_size_of_0_in_the_environment_switches_batching_off()
    {
        var json = JsonNode.Parse(GoldenFiles.Text("files/service.crdt.json"))!;
        json["consensus"]!["crdt"]!["batching"] = JsonNode.Parse("""{"max_batch_size": 500, "max_batch_age": "1m"}""");
        Assert.True(Load(json.ToJsonString()).Crdt.Batching.IsEnabled);
        Assert.False(Load(json.ToJsonString(), new() { ["CLUSTER_CRDT_BATCHING_MAXBATCHSIZE"] = "0" }).Crdt.Batching.IsEnabled);
    }

    [Fact]
    public void A_file_of_version_0_0_12_is_refused_with_the_advice_to_run_init()
    {
        const string flat = """{"id":"Qm","private_key":"C","cluster_peers":[],"cluster_multiaddress":"/ip4/0.0.0.0/tcp/9096","api_listen_multiaddress":"/ip4/127.0.0.1/tcp/9094"}""";
        Assert.StartsWith(
            "old format: this is a configuration of version 0.0.12 or earlier. Run \"ipfs-cluster-service init\" to create a new one",
            Assert.Throws<ConfigurationException>(() => Load(flat)).Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("-1"), InlineData("\"256MiB\""), InlineData("1e9"), InlineData("9223372036854775808")]
    public void An_invalid_limit_of_the_history_is_named(string value)
    {
        var text = GoldenFiles.Text("files/service.crdt.json")
            .Replace("\"cluster_name\"", $"\"max_history_bytes\": {value}, \"cluster_name\"", StringComparison.Ordinal);
        Assert.StartsWith(
            "crdt.max_history_bytes is invalid", Assert.Throws<ConfigurationException>(() => Load(text)).Message, StringComparison.Ordinal);
    }

    private static ClusterConfiguration Load(string text, Dictionary<string, string>? environment = null) =>
        ConfigurationLoader.Load(text, new ConfigurationContext { Folder = "/nowhere", Environment = environment ?? [], HostName = "the-host" });
}
