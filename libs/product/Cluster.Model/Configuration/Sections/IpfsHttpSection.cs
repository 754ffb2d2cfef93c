using Libp2p;

namespace Cluster.Model.Configuration;

/// <summary>The component <c>ipfs_connector.ipfshttp</c>.</summary>
public sealed record IpfsHttpSection : ISection<IpfsHttpSection>
{
    private const string Component = "ipfshttp";

    private static readonly Schema Keys = new("ipfs_connector", Component, "CLUSTER_IPFSHTTP", "ipfshttp.jsonConfig",
    [
        new("node_multiaddress", SettingKind.Text),
        new("connect_swarms_delay", SettingKind.Text),
        new("ipfs_request_timeout", SettingKind.Text),
        new("pin_timeout", SettingKind.Text),
        new("unpin_timeout", SettingKind.Text),
        new("repogc_timeout", SettingKind.Text),
        new("informer_trigger_interval", SettingKind.Integer),
        new("unpin_disable", SettingKind.Boolean, OmitWhen.WhenEmpty),
        new("api_auth", SettingKind.Text, OmitWhen.WhenEmpty) { Secret = true },
    ]);

    static Schema ISection<IpfsHttpSection>.Schema => Keys;

    /// <summary>Address of the RPC API of the IPFS daemon.</summary>
    public Multiaddr NodeAddress { get; init; } = Multiaddr.Empty;

    /// <summary>0 does not connect the IPFS daemons at startup.</summary>
    public GoDuration ConnectSwarmsDelay { get; init; } = GoDuration.FromSeconds(30);

    public GoDuration IpfsRequestTimeout { get; init; } = GoDuration.FromMinutes(5);

    /// <summary>Timeout since the last progress.</summary>
    public GoDuration PinTimeout { get; init; } = GoDuration.FromMinutes(2);

    public GoDuration UnpinTimeout { get; init; } = GoDuration.FromHours(3);

    public GoDuration RepoGcTimeout { get; init; } = GoDuration.FromHours(24);

    /// <summary>Number of changed pins after which the informers run; 0 disables this.</summary>
    public int InformerTriggerInterval { get; init; }

    public bool UnpinDisable { get; init; }

    /// <summary>Secret for an IPFS daemon with <c>API.Authorizations</c>, in the form of its <c>AuthSecret</c>; empty for none. Not known to v1.1.6.</summary>
    public string ApiAuth { get; init; } = "";

    static IpfsHttpSection ISection<IpfsHttpSection>.CreateDefault(LoadingContext context) =>
        new() { NodeAddress = Multiaddr.Parse("/ip4/127.0.0.1/tcp/5001") };

    IpfsHttpSection ISection<IpfsHttpSection>.Apply(RawSettings raw, LoadingContext context)
    {
        var section = this with
        {
            NodeAddress = MultiaddrSettings.Parse(raw.Text("node_multiaddress"), "error parsing ipfs_node_multiaddress"),
            UnpinDisable = raw.Boolean("unpin_disable"),
            ApiAuth = raw.Text("api_auth"),
            InformerTriggerInterval = raw.Int("informer_trigger_interval"),
            ConnectSwarmsDelay = raw.Duration("connect_swarms_delay", Component, ConnectSwarmsDelay),
            IpfsRequestTimeout = raw.Duration("ipfs_request_timeout", Component, IpfsRequestTimeout),
            PinTimeout = raw.Duration("pin_timeout", Component, PinTimeout),
            UnpinTimeout = raw.Duration("unpin_timeout", Component, UnpinTimeout),
            RepoGcTimeout = raw.Duration("repogc_timeout", Component, RepoGcTimeout),
        };
        return section.Validate() is { } error ? throw new ConfigurationException(error) : section;
    }

    RawSettings ISection<IpfsHttpSection>.ToRaw() => new()
    {
        ["node_multiaddress"] = NodeAddress.ToString(),
        ["connect_swarms_delay"] = ConnectSwarmsDelay.ToString(),
        ["ipfs_request_timeout"] = IpfsRequestTimeout.ToString(),
        ["pin_timeout"] = PinTimeout.ToString(),
        ["unpin_timeout"] = UnpinTimeout.ToString(),
        ["repogc_timeout"] = RepoGcTimeout.ToString(),
        ["informer_trigger_interval"] = (long)InformerTriggerInterval,
        ["unpin_disable"] = UnpinDisable,
        ["api_auth"] = ApiAuth,
    };

    private string? Validate()
    {
        string? error = null;
        if (ConnectSwarmsDelay < GoDuration.Zero)
            error = "ipfshttp.connect_swarms_delay is invalid";
        if (IpfsRequestTimeout < GoDuration.Zero)
            error = "ipfshttp.ipfs_request_timeout invalid";
        if (PinTimeout < GoDuration.Zero)
            error = "ipfshttp.pin_timeout invalid";
        if (UnpinTimeout < GoDuration.Zero)
            error = "ipfshttp.unpin_timeout invalid";
        if (RepoGcTimeout < GoDuration.Zero)
            error = "ipfshttp.repogc_timeout invalid";
        if (InformerTriggerInterval < 0)
            error = "ipfshttp.informer_trigger_interval";
        return error;
    }
}
