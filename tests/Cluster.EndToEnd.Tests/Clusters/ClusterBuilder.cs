using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Modest;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Describes the real peers that a test needs. Each method returns a changed copy, and a later setting wins.</summary>
public sealed record ClusterBuilder
{
    private readonly string _secret = RandomNumberGenerator.GetHexString(64, lowercase: true);

    private ClusterBuilder(int count) => Count = count;

    internal int Count { get; }

    /// <summary>Whether the description began with <see cref="Peers"/>.</summary>
    internal bool IsControlled { get; private init; }

    internal bool Bootstraps { get; private init; }

    internal bool HasKuboGateway { get; private init; }

    internal bool HasProxy { get; private init; }

    internal string? Administrator { get; private init; }

    internal IpfsDaemonOptions Ipfs { get; private init; } = new();

    internal Func<int, int>? GetIpfsGroup { get; private init; }

    internal IReadOnlyList<MachineLimits> Machines { get; private init; } = [];

    private string? Program { get; init; }

    private Action<JsonObject>? Settings { get; init; }

    /// <summary>
    /// Describes peers that react within seconds, and whose connections the test can cut. The first one has the most free space, as in
    /// the recorded clusters. The start waits until every peer can allocate pins to all others.
    /// </summary>
    public static ClusterBuilder Peers(int count) =>
        new ClusterBuilder(count) { IsControlled = true }.With(PeerSettings.FailOverQuickly).With(PeerSettings.SyncOften);

    /// <summary>Describes peers with the settings of <c>init</c> and direct connections. The start waits only for READY.</summary>
    public static ClusterBuilder DefaultPeers(int count = 1) => new(count);

    /// <summary>Changes <c>service.json</c> of every peer.</summary>
    public ClusterBuilder With(Action<JsonObject> settings) => this with { Settings = Settings + settings };

    /// <summary>Selects the consensus mode, <c>crdt</c> or <c>raft</c>.</summary>
    public ClusterBuilder WithMode(string mode) => mode switch
    {
        "crdt" => this,
        "raft" => With(PeerSettings.UseRaft),
        _ => throw new ArgumentOutOfRangeException(nameof(mode), mode, "The mode must be crdt or raft."),
    };

    /// <summary>Lets the peers join the first one in turn. Otherwise they know each other and start together.</summary>
    public ClusterBuilder WithBootstrap(bool enabled = true) => this with { Bootstraps = enabled };

    public ClusterBuilder WithCopies(int min, int max) =>
        With(json => (json["cluster"]!["replication_factor_min"], json["cluster"]!["replication_factor_max"]) = (min, max));

    /// <inheritdoc cref="PeerSettings.DisableRepinning"/>
    public ClusterBuilder WithoutRepinning() => With(PeerSettings.DisableRepinning);

    /// <summary>Closes the APIs with the key of an administrator, which the HTTP clients of the peers then send.</summary>
    public ClusterBuilder WithKeys(string administrator = "root") => this with { Administrator = administrator };

    /// <summary>Turns on the content gateways of the peers.</summary>
    public ClusterBuilder WithGateway() => With(PeerSettings.AddGateway);

    /// <summary>Gives each Kubo a gateway that peers may read from, which needs a fixed port and <c>NoFetch</c>.</summary>
    public ClusterBuilder WithKuboGateway() => this with { HasKuboGateway = true };

    /// <summary>Puts nginx in front of the REST APIs. It gives each request to the next peer.</summary>
    public ClusterBuilder WithProxy() => this with { HasProxy = true };

    /// <summary>Runs the <c>ipfs-cluster-service</c> of an older release.</summary>
    public ClusterBuilder WithRelease(string program) => this with { Program = program };

    /// <summary>Puts the first peers on modest machines, each with its Kubo. Further peers have no limits.</summary>
    public ClusterBuilder WithMachines(params MachineLimits[] machines) => IsControlled
        ? this with { Machines = machines }
        : throw new InvalidOperationException("Only the connections of ClusterBuilder.Peers can be limited.");

    public ClusterBuilder WithIpfs(IpfsDaemonOptions options) => this with { Ipfs = options };

    /// <summary>Lets the peers of a group share an IPFS daemon, which is not connected to those of other groups.</summary>
    /// <param name="getGroup">Returns the group for the number of a peer, counted from 1. By default there is one group.</param>
    public ClusterBuilder WithSharedIpfs(Func<int, int>? getGroup = null) => this with { GetIpfsGroup = getGroup ?? (static _ => 1) };

    public Task<LocalCluster> StartAsync() => LocalCluster.CreateAsync(this, start: true);

    /// <summary>Starts only the IPFS daemons. The peers are initialised and share a secret, and the test starts them.</summary>
    public Task<LocalCluster> CreateAsync() => LocalCluster.CreateAsync(this, start: false);

    /// <summary>Starts one peer with these settings beside an IPFS API that the test provides, given as a multiaddress.</summary>
    public async Task<PeerProcess> StartPeerAsync(string ipfsApi)
    {
        var peer = await CreatePeerAsync(ipfsApi);
        try
        {
            await peer.StartDaemonAsync();
            return peer;
        }
        catch
        {
            await peer.DisposeAsync();
            throw;
        }
    }

    /// <summary>Initialises such a peer without starting it.</summary>
    public Task<PeerProcess> CreatePeerAsync(string ipfsApi, int number = 1, ModestMachine? machine = null) =>
        PeerProcess.InitialiseAsync(ipfsApi, Program, machine, json =>
        {
            json["cluster"]!["secret"] = _secret;
            json["cluster"]!["peername"] = $"peer{number}";
            Settings?.Invoke(json);
        });
}
