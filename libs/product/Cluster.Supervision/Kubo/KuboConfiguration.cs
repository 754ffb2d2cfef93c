using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using Libp2p;
using static System.FormattableString;

namespace Cluster.Supervision;

/// <summary>Kubo's file <c>config</c>. Keys that are not set here keep their values. Not thread-safe.</summary>
public sealed partial class KuboConfiguration(JsonNode? root)
{
    // Kubo replaces this value by nodes of the public network.
    private const string AutoPlaceholder = "auto";

    // Kubo ignores this key, and keeps it when it rewrites the file.
    private const string GatewayPortsKey = "ClusterMicro.GatewayAddresses";

    // The settings in which a repository of the public network differs from the others.
    private static readonly string[] NetworkKeys =
    [
        "Addresses.Swarm", "Addresses.NoAnnounce", "AutoConf", "AutoNAT", "AutoTLS", "Bootstrap", "Discovery", "DNS.Resolvers",
        "Internal.Bitswap.BroadcastControl", "Ipns.DelegatedPublishers", "Routing", "Swarm.AddrFilters", "Swarm.DisableNatPortMap",
        "Swarm.Transports",
    ];

    private readonly JsonObject _root = root as JsonObject ?? throw new JsonException("it is no JSON object");

    public string? PeerId => Get("Identity.PeerID")?.ToString();

    public bool IsLocal => GetAddresses("Swarm").All(static address => address.IsLoopback);

    /// <summary>Whether a flatfs store acknowledges blocks before they are on disk.</summary>
    public bool HasUnsyncedBlocks => Datastores.FlatStores.Any(static store => store["sync"]?.ToString() != "true");

    public DatastoreSpec Datastores => new(Get("Datastore.Spec"));

    /// <summary>Whether it has the two settings by which <see cref="Initialize"/> differs from Kubo's defaults in any network.</summary>
    public bool LooksInitialized => Datastores.FlatStores.Any() && !HasUnsyncedBlocks
        && Get("Datastore.StorageMax")?.ToString() is [.., 'M', 'B'];

    /// <summary>Returns the addresses of <c>API</c>, <c>Gateway</c> or <c>Swarm</c>, without transports that are unknown here.</summary>
    public IEnumerable<Multiaddr> GetAddresses(string name) => GetTexts("Addresses." + name)
        .Select(static text => Multiaddr.TryParse(text, out var address, out _) ? address : null)
        .OfType<Multiaddr>();

    /// <summary>
    /// Completes what <c>ipfs init</c> wrote: with the profile <c>server</c> in the public network, else with <c>test</c>.
    /// </summary>
    /// <param name="network">One of <see cref="IpfsNetworks"/>.</param>
    /// <param name="freeBytes">The free space of the disk for blocks.</param>
    /// <param name="storedBytes">The blocks that the disk has from an earlier repository.</param>
    public void Initialize(string network, long freeBytes, long storedBytes = 0)
    {
        // The rest is for the pinset, the logs and the file system's overhead.
        Set("Datastore.StorageMax", Invariant($"{Math.Max(1, (storedBytes + (freeBytes / 5 * 4)) / 1_000_000)}MB"));
        foreach (var store in Datastores.FlatStores.ToList())
            store["sync"] = true;
        Set("Addresses.Gateway", "/ip4/127.0.0.1/tcp/8080");
        if (network == IpfsNetworks.Public)
            return;

        // Any member may have a block, also one that has not sent any before.
        Set("Internal.Bitswap.BroadcastControl.Enable", false);
        if (network == IpfsNetworks.Local)
            return;
        Set("Routing.Type", "dht");

        // QUIC and a port shared with WebSocket do not work with a swarm key.
        SetTexts("Addresses.Swarm", ["/ip4/0.0.0.0/tcp/4001", "/ip6/::/tcp/4001"]);
        Set("Swarm.Transports.Network.Websocket", false);
    }

    /// <summary>Relaxes the profile <c>server</c> so that members can still reach this machine.</summary>
    public void AdmitMembers(AddressFilters filters)
    {
        foreach (var key in (string[])["Swarm.AddrFilters", "Addresses.NoAnnounce"])
            SetTexts(key, filters.OpenOwnNetworks(GetTexts(key)));

        // Behind a home router, other nodes reach Kubo only through a mapped port.
        Set("Swarm.DisableNatPortMap", filters.IsExposed);
    }

    /// <summary>
    /// Keeps a private or local repository away from the public network. Kubo's migration to version 0.37 fills the empty lists of such a
    /// repository with public nodes, and Kubo then refuses to start with a swarm key.
    /// </summary>
    public void RemovePublicNodes()
    {
        // The operator serves the lists of a private network.
        if (Get("AutoConf.URL") is not null)
            return;
        Set("AutoConf.Enabled", false);
        foreach (var key in (string[])["Bootstrap", "Routing.DelegatedRouters", "Ipns.DelegatedPublishers"])
            (Get(key) as JsonArray)?.RemoveAll(static item => item?.ToString() == AutoPlaceholder);
        if (Get("DNS.Resolvers") is not JsonObject resolvers)
            return;
        foreach (var (domain, _) in resolvers.Where(static resolver => resolver.Value?.ToString() == AutoPlaceholder).ToList())
            resolvers.Remove(domain);
    }

    /// <summary>Takes the settings of the network from another configuration. A fixed swarm port and all else stay.</summary>
    public void CopyNetwork(KuboConfiguration source)
    {
        var port = GetAddresses("Swarm").Select(static address => address.TryGetTcpEndPoint(out var at) ? at.Port : 0).FirstOrDefault();
        foreach (var key in NetworkKeys)
        {
            if ((source.Get(key) ?? Get(key)) is not null)
                Set(key, source.Get(key)?.DeepClone());
        }

        SetSwarmPort(port);
    }

    /// <summary>Has the gateway listen only on a socket, and remembers its addresses for <see cref="Apply"/>.</summary>
    public void MoveGatewayToSocket(string address)
    {
        SetTexts(GatewayPortsKey, GetTexts("Addresses.Gateway"));
        Set("Addresses.Gateway", address);
    }

    /// <summary>Applies the peer's settings, and keeps a local repository from asking routers.</summary>
    public void Apply(ClusterConfiguration configuration)
    {
        var byOrigin = GetTexts("Addresses.Gateway").ToLookup(static text => Path.GetFileName(text) == KuboSockets.GatewayName);
        if (byOrigin.Contains(true))
            SetTexts("Addresses.Gateway", byOrigin.Contains(false) ? byOrigin[false] : GetTexts(GatewayPortsKey));
        if (IsLocal && Get("Routing.Type") is null)
            Set("Routing.Type", "none");
        if (!GetAddresses("API").Contains(configuration.IpfsHttp.NodeAddress))
            Set("Addresses.API", configuration.IpfsHttp.NodeAddress.ToString());
        if (configuration.Kubo.GatewayAddress is { } gateway)
            Set("Addresses.Gateway", gateway.ToString());
        SetSwarmPort(configuration.Kubo.SwarmPort);
        foreach (var setting in KuboSetting.All.Where(each => each.Applies(Get(each.Key) is not null, configuration.RunsContentApi)))
            Set(setting.Key, JsonNode.Parse(setting.Json)!);
    }

    /// <summary>Has Kubo ask the disk whether it has a block, because the peer deletes and restores the files of blocks itself.</summary>
    public void DisableBlockCaches()
    {
        Set("Datastore.BlockKeyCacheSize", 0);
        Set("Datastore.BloomFilterSize", 0);

        // Without its cache, Kubo would otherwise write the root of each upload twice.
        Set("Datastore.WriteThrough", false);
    }

    /// <summary>Sets the limit of the repository. Exactly 10 GB would pass for Kubo's default, which the connector ignores.</summary>
    public void LimitStorage(long bytes) => Set("Datastore.StorageMax", Invariant($"{(bytes == 10_000_000_000 ? bytes - 1 : bytes)}B"));

    public override string ToString() => _root.ToString();

    [GeneratedRegex("(?<=/(?:tcp|udp)/)[0-9]+")]
    private static partial Regex Port();

    private void SetSwarmPort(int port)
    {
        if (port > 0)
            SetTexts("Addresses.Swarm", GetTexts("Addresses.Swarm").Select(text => Port().Replace(text, Invariant($"{port}"))));
    }

    private JsonNode? Get(string path) => path.Split('.').Aggregate((JsonNode?)_root, static (node, key) => (node as JsonObject)?[key]);

    private IEnumerable<string> GetTexts(string path) => Get(path) switch
    {
        JsonArray list => list.OfType<JsonNode>().Select(static item => item.ToString()),
        { } single => [single.ToString()],
        null => [],
    };

    private void SetTexts(string path, IEnumerable<string> texts) =>
        Set(path, new JsonArray(texts.Select(static text => (JsonNode?)text).ToArray()));

    private void Set(string path, JsonNode? value)
    {
        var keys = path.Split('.');
        JsonNode node = _root;
        foreach (var key in keys[..^1])
            node = node[key] as JsonObject ?? (node[key] = new JsonObject());
        node[keys[^1]] = value;
    }
}
