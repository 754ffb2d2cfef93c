using System.Linq.Expressions;
using System.Text.Json.Nodes;
using Cluster.Consensus;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Tracker;
using Cluster.Tracker.HostedServices;
using Libp2p;
using Mono.Cecil;

namespace Cluster.Repository.Tests;

/// <summary>
/// Follows a value of each declared setting from <c>service.json</c> into the object that a service works with, and looks up in the
/// compiled service that it reads the value from there.
/// </summary>
public sealed class SettingReachTests
{
    private const string Consensus = "services/consensus/";
    private const string Tracker = "services/tracker/";
    private const string Connector = "services/connector/";
    private const string Gateway = "services/gateway/";
    private const string Supervisor = "libs/product/Cluster.Supervision/";
    private const string PeerId = "12D3KooWDGjvDS2d4cT2sjfur8Cvsc6xdBVLT8HAwvBH8fZLdjqw";
    private const string Address = "/ip4/127.0.0.1/tcp/7";

    private static readonly ConfigurationContext Context = new() { Folder = "/peer" };
    private static readonly TimeSpan Hours = TimeSpan.FromHours(7);
    private static readonly GoDuration GoHours = GoDuration.FromHours(7);

    private static readonly Row[] Rows =
    [
        Reads("replicas.copy_before_release", false, Tracker, p => p.Tracker.CopyBeforeRelease, false),
        Reads("replicas.add_requires_minimum", false, Gateway, p => p.File.Replicas.AddRequiresMinimum, false),
        Reads("replicas.silence_delay", "7h", Consensus, p => p.Consensus.Replicas.SilenceDelay.ToTimeSpan(), Hours),
        Reads("replicas.repair_delay", "7h", Consensus, p => p.Consensus.RepairDelay, Hours),
        Reads("replicas.concurrent_moves", 7, Consensus, p => p.Consensus.ConcurrentMoves, 7),
        Reads("replicas.auto_rebalance", true, Consensus, p => p.Consensus.AutoRebalance, true),
        Reads("replicas.release_delay", "7h", Tracker, p => p.Tracker.ReleaseDelay, Hours),
        Reads("replicas.scrub_interval", "7h", Consensus, p => p.Consensus.ScrubInterval, Hours),
        Reads("replicas.scrub_interval", "7h", Tracker, p => p.Tracker.ScrubInterval, Hours),
        Reads("replicas.scrub_bytes_per_second", 7, Consensus, p => p.Consensus.ScrubBytesPerSecond, 7),
        Reads("replicas.scrub_bytes_per_second", 7, Connector, p => p.File.Replicas.ScrubBytesPerSecond, 7),
        Reads("replicas.unpin_history", "7h", Consensus, p => p.File.Replicas.HistoryTtl, Hours),
        Reads("replicas.min_retention", "7h", Consensus, p => p.Consensus.MinRetention, Hours),
        Reads("replicas.min_retention", "7h", Tracker, p => p.Tracker.MinRetention, Hours),
        Reads("replicas.min_retention", "7h", Gateway, p => p.File.Replicas.MinRetention, GoHours),
        Reads("replicas.unpin_grace", "7h", Tracker, p => p.Tracker.UnpinGrace, Hours),
        Reads("replicas.gc_interval", "7h", Consensus, p => p.Consensus.GcInterval, Hours),
        Reads("replicas.gc_interval", "7h", Tracker, p => p.Tracker.GcInterval, Hours),
        Reads("replicas.gc_interval", "7h", Connector, p => p.File.Replicas.GcInterval, GoHours),

        Reads("machine.memory_bytes", 7, "libs/product/Cluster.Hosting/", p => p.File.Machine.MemoryBytes, 7),

        Reads("kubo.binary", "other", Supervisor, p => p.File.Kubo.Binary, "other"),
        Reads("kubo.block_access", "api", Connector, p => p.File.Kubo.BlockAccess, "api"),
        Reads("kubo.collector", "kubo", Connector, p => p.File.Kubo.Collector, "kubo"),
        Reads("kubo.folder", "other", Supervisor, p => p.File.Kubo.Folder, "other"),
        Reads("kubo.folder", "other", Connector, p => p.File.Kubo.Folder, "other"),
        Reads("kubo.network", "local", Supervisor, p => p.File.Kubo.Network, "local"),
        Reads("kubo.swarm_port", 7, Supervisor, p => p.File.Kubo.SwarmPort, 7),
        Reads("kubo.gateway_multiaddress", Address, Supervisor, p => p.File.Kubo.GatewayAddress, Multiaddr.Parse(Address)),

        Reads("api.content.listen_multiaddress", Address, Gateway, p => p.Content.ListenAddresses, [Multiaddr.Parse(Address)]),
        Reads("api.content.ipfs_gateway_multiaddress", Address, Consensus, p => p.Content.IpfsGatewayAddress, Multiaddr.Parse(Address)),
        Reads("api.content.serve", "stored", Gateway, p => p.Content.GetServe(null), ServedContent.Stored),
        Reads("api.content.access", "keys", Gateway, p => p.Content.NeedsKey, true),
        Reads("api.content.cache_bytes", 7 << 20, Gateway, p => p.Content.CacheBytes, 7 << 20),
        Reads("api.content.public_url", "https://example.net", Gateway, p => p.Content.PublicUrl, "https://example.net"),
        Reads("api.content.domain", "example.net", Gateway, p => p.Content.Domain, "example.net"),
        Reads(
            "api.content.peer_gateways", new JsonObject { [PeerId] = "http://one" }, Gateway, p => p.Content.PeerGateways,
            new Dictionary<Libp2p.PeerId, Uri> { [Libp2p.PeerId.Parse(PeerId)] = new("http://one") }),
        Reads("api.content.names_secret_file", "other", Consensus, p => p.Consensus.NamesSecretPath, "/peer/other"),
        Reads("api.content.ssl_cert_file", "other", Gateway, p => p.Content.Tls, ("/peer/other", "/peer/key")),
        Reads("api.content.ssl_key_file", "other", Gateway, p => p.Content.Tls, ("/peer/certificate", "/peer/other")),
        Reads("api.content.log_file", "other", Gateway, p => p.Content.LogPath, "/peer/other"),
        Reads("api.content.read_header_timeout", "7h", Gateway, p => p.Content.ReadHeaderTimeout, GoHours),
        Reads("api.content.write_timeout", "7h", Gateway, p => p.Content.WriteTimeout, GoHours),
        Reads("api.content.idle_timeout", "7h", Gateway, p => p.Content.IdleTimeout, GoHours),
        Reads("api.content.max_header_bytes", 7000, Gateway, p => p.Content.MaxHeaderBytes, 7000),

        Reads("api.restapi.console.enabled", false, Gateway, p => p.File.RestApi.Console.Enabled, false),
        Reads("api.restapi.console.gateways", new JsonArray("http://one"), Gateway, p => p.File.GetLinkGateways("host"), ["http://one"]),
        Reads("api.restapi.console.hosts", new JsonArray("one"), Gateway, p => p.File.RestApi.Console.Hosts, ["one"]),
    ];

    [Fact]
    public void Every_value_reaches_its_service()
    {
        var declared = SettingTable.All.SelectMany(table => table.Declarations.Select(each => $"{table.FullName}.{each.Setting.Key}"));
        Assert.Equal(declared.Order(), Rows.Select(static row => row.Key).Distinct().Order());
        Assert.All(Rows, static row => row.Check());
    }

    private static Row Reads<T>(string key, JsonNode value, string service, Expression<Func<Peer, T>> member, T expected) => new(key, () =>
    {
        var read = member.Compile();
        var file = CreateFile();
        Assert.NotEqual(expected, read(Load(file.ToJsonString())));

        var names = key.Split('.');
        names[..^1].Aggregate(file, static (parent, name) => parent[name] ??= new JsonObject())[names[^1]] = value.DeepClone();
        var peer = Load(file.ToJsonString());
        Assert.Equal(expected, read(peer));

        // Commands such as "init" write the file again.
        Assert.Equal(expected, read(Load(peer.File.ToJson())));

        var (type, method) = member.Body is MethodCallExpression call
            ? (call.Method.DeclaringType!.FullName, call.Method.Name)
            : (((MemberExpression)member.Body).Member.DeclaringType!.FullName, "get_" + ((MemberExpression)member.Body).Member.Name);
        Assert.True(
            CompiledCode.Uses.Any(use => use.Project.StartsWith(service, StringComparison.Ordinal) && use.Type != type
                && use.Operand is MethodReference used && used.Name == method && used.DeclaringType.FullName == type),
            $"{service} never calls {type}.{method}.");
    });

    private static JsonNode CreateFile()
    {
        var file = JsonNode.Parse(DefaultConfiguration.Create("crdt", "pebble", new byte[32], Context).ToJson())!;
        file["api"]!["content"] = new JsonObject { ["ssl_cert_file"] = "certificate", ["ssl_key_file"] = "key" };
        return file;
    }

    private static Peer Load(string json) => new(ConfigurationLoader.Load(json, Context));

    private sealed record Row(string Key, Action Check);

    /// <summary>The objects from which the services take their settings.</summary>
    private sealed record Peer(ClusterConfiguration File)
    {
        public ClusterOptions Consensus => ConsensusRegistration.SettingsOf(File);

        public TrackerOptions Tracker => TrackerFactory.CreateOptions(File);

        public ContentApiSection Content => File.ContentApi;
    }
}
