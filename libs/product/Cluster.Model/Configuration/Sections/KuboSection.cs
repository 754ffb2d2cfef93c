using Libp2p;

namespace Cluster.Model.Configuration;

/// <summary>The optional section <c>kubo</c>: the IPFS daemon of <c>daemon --with-ipfs</c>. v1.1.6 ignores it.</summary>
public sealed record KuboSection : ISection<KuboSection>
{
    private static readonly Schema Keys = new("kubo", "kubo", "CLUSTER_KUBO", "kubo",
    [
        new("binary", SettingKind.Text, OmitWhen.WhenDefault),
        new("folder", SettingKind.Text, OmitWhen.WhenDefault),
        new("network", SettingKind.Text, OmitWhen.WhenEmpty),
        new("swarm_port", SettingKind.Integer, OmitWhen.WhenEmpty),
        new("gateway_multiaddress", SettingKind.Text, OmitWhen.WhenEmpty),
    ]);

    static Schema ISection<KuboSection>.Schema => Keys;

    /// <summary>Kubo's program: a name in the <c>PATH</c>, or a path.</summary>
    public string Binary { get; init; } = "ipfs";

    /// <summary>Kubo's repository, relative to the configuration directory.</summary>
    public string Folder { get; init; } = "ipfs";

    /// <summary>One of <see cref="IpfsNetworks"/>; empty for that of the repository.</summary>
    public string Network { get; init; } = "";

    /// <summary>Port for other IPFS daemons; 0 keeps that of the repository.</summary>
    public int SwarmPort { get; init; }

    /// <summary>Address of Kubo's HTTP gateway; null keeps that of the repository.</summary>
    public Multiaddr? GatewayAddress { get; init; }

    static KuboSection ISection<KuboSection>.CreateDefault(LoadingContext context) => new();

    KuboSection ISection<KuboSection>.Apply(RawSettings raw, LoadingContext context)
    {
        var section = new KuboSection
        {
            Binary = raw.Text("binary") is { Length: > 0 } binary ? binary : Binary,
            Folder = raw.Text("folder") is { Length: > 0 } folder ? folder : Folder,
            Network = raw.Text("network"),
            SwarmPort = (int)Math.Clamp(raw["swarm_port"] as long? ?? 0, -1, int.MaxValue),
            GatewayAddress = raw.Text("gateway_multiaddress") is { Length: > 0 } gateway
                ? MultiaddrSettings.Parse(gateway, "error parsing kubo.gateway_multiaddress")
                : null,
        };
        if (section.Network.Length > 0 && !IpfsNetworks.Contains(section.Network))
            throw new ConfigurationException("kubo.network is unknown; use public, private or local");
        return section.SwarmPort is < 0 or > ushort.MaxValue
            ? throw new ConfigurationException("kubo.swarm_port is out of range; use 1 to 65535")
            : section;
    }

    RawSettings ISection<KuboSection>.ToRaw() => new()
    {
        ["binary"] = Binary,
        ["folder"] = Folder,
        ["network"] = Network,
        ["swarm_port"] = (long)SwarmPort,
        ["gateway_multiaddress"] = GatewayAddress?.ToString() ?? "",
    };
}
