using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Model.Configuration;
using Libp2p;
using static System.FormattableString;

namespace Cluster.Service.Setup;

/// <summary>Kubo's file <c>config</c>. Keys that are not set here keep their values. Not thread-safe.</summary>
internal sealed partial class KuboConfiguration(JsonNode? root)
{
    private readonly JsonObject _root = root as JsonObject ?? throw new JsonException("it is no JSON object");

    public string? PeerId => Get("Identity.PeerID")?.ToString();

    public bool IsLocal => GetAddresses("Swarm").All(static address => address.IsLoopback);

    /// <summary>Whether a flatfs store acknowledges blocks before they are on disk.</summary>
    public bool HasUnsyncedBlocks => FindFlatStores(Get("Datastore.Spec")).Any(static store => store["sync"]?.ToString() != "true");

    /// <summary>Returns the addresses of <c>API</c>, <c>Gateway</c> or <c>Swarm</c>, without transports that are unknown here.</summary>
    public IEnumerable<Multiaddr> GetAddresses(string name) => GetTexts("Addresses." + name)
        .Select(static text => Multiaddr.TryParse(text, out var address, out _) ? address : null)
        .OfType<Multiaddr>();

    /// <summary>Completes what <c>ipfs init</c> wrote: with the profile <c>test</c>, unless the network is public.</summary>
    public void Initialize(string network, long freeBytes)
    {
        // The rest is for the pinset, the logs and the file system's overhead.
        Set("Datastore.StorageMax", Invariant($"{Math.Max(1, freeBytes / 5 * 4 / 1_000_000)}MB"));
        foreach (var store in FindFlatStores(Get("Datastore.Spec")).ToList())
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

    /// <summary>Sets the addresses that the peer's settings name, and keeps a local repository from asking routers.</summary>
    public void Apply(ClusterConfiguration configuration)
    {
        if (IsLocal && Get("Routing.Type") is null)
            Set("Routing.Type", "none");
        if (!GetAddresses("API").Contains(configuration.IpfsHttp.NodeAddress))
            Set("Addresses.API", configuration.IpfsHttp.NodeAddress.ToString());
        if (configuration.Kubo.GatewayAddress is { } gateway)
            Set("Addresses.Gateway", gateway.ToString());
        if (configuration.Kubo.SwarmPort is > 0 and var port)
            SetTexts("Addresses.Swarm", GetTexts("Addresses.Swarm").Select(text => Port().Replace(text, Invariant($"{port}"))));
    }

    public override string ToString() => _root.ToString();

    private static IEnumerable<JsonObject> FindFlatStores(JsonNode? spec) => spec switch
    {
        JsonObject store when store["type"]?.ToString() == "flatfs" => [store],
        JsonObject wrapper => wrapper.SelectMany(static member => FindFlatStores(member.Value)),
        JsonArray mounts => mounts.SelectMany(FindFlatStores),
        _ => [],
    };

    [GeneratedRegex("(?<=/(?:tcp|udp)/)[0-9]+")]
    private static partial Regex Port();

    private JsonNode? Get(string path) => path.Split('.').Aggregate((JsonNode?)_root, static (node, key) => (node as JsonObject)?[key]);

    private IEnumerable<string> GetTexts(string path) => Get(path) switch
    {
        JsonArray list => list.OfType<JsonNode>().Select(static item => item.ToString()),
        { } single => [single.ToString()],
        null => [],
    };

    private void SetTexts(string path, IEnumerable<string> texts) =>
        Set(path, new JsonArray(texts.Select(static text => (JsonNode?)text).ToArray()));

    private void Set(string path, JsonNode value)
    {
        var keys = path.Split('.');
        JsonNode node = _root;
        foreach (var key in keys[..^1])
            node = node[key] as JsonObject ?? (node[key] = new JsonObject());
        node[keys[^1]] = value;
    }
}
