using Libp2p;
using static Cluster.Model.Configuration.SettingTypes;

namespace Cluster.Model.Configuration;

/// <summary>The optional section <c>kubo</c>: the IPFS daemon of <c>daemon --with-ipfs</c>. v1.1.6 ignores it.</summary>
public sealed record KuboSection : ISection<KuboSection>
{
    /// <summary>The <see cref="Collector"/> with which the peer deletes the files of blocks itself.</summary>
    public const string PeerCollector = "peer";

    /// <summary>The <see cref="BlockAccess"/> with which the peer reads and writes the files of blocks itself.</summary>
    public const string FileAccess = "files";

    internal static readonly SettingTable Table = new("kubo");

    private static readonly Schema Keys = new("kubo", "kubo", "CLUSTER_KUBO", "kubo", Table.Settings);

    private SettingValues Values { get; init; } = SettingValues.Defaults;

    private static readonly Declaration<string> BinaryKey = Table.Add(
        "binary", FilePath with { IgnoresEmpty = true }, "ipfs",
        "The program, as a path or as a name in the `PATH`. If the `PATH` has no `ipfs`, the peer takes the one that its package has "
        + "brought.",
        OmitWhen.WhenDefault);

    public string Binary { get => Values.Get(BinaryKey); init => Values = Values.With(BinaryKey, value); }

    private static readonly Declaration<string> FolderKey = Table.Add(
        "folder", FilePath with { IgnoresEmpty = true }, "ipfs",
        "The repository, relative to the configuration directory.",
        OmitWhen.WhenDefault);

    public string Folder { get => Values.Get(FolderKey); init => Values = Values.With(FolderKey, value); }

    private static readonly Declaration<string> NetworkKey = Table.Add(
        "network", Choice(IpfsNetworks.Public, IpfsNetworks.Private, IpfsNetworks.Local), "",
        "The same as [`--ipfs-network`](peer.md#networks).",
        OmitWhen.WhenEmpty, "that of the repository; `private` for a new one");

    /// <summary>One of <see cref="IpfsNetworks"/>; empty for that of the repository.</summary>
    public string Network { get => Values.Get(NetworkKey); init => Values = Values.With(NetworkKey, value); }

    private static readonly Declaration<int> SwarmPortKey = Table.Add(
        "swarm_port", Range(0, ushort.MaxValue), 0,
        "The port for other IPFS daemons. The peer writes it into the repository, unless it is 0.",
        OmitWhen.WhenEmpty, "4001; a free one in the network `local`");

    public int SwarmPort { get => Values.Get(SwarmPortKey); init => Values = Values.With(SwarmPortKey, value); }

    private static readonly Declaration<Multiaddr?> GatewayAddressKey = Table.Add(
        "gateway_multiaddress", Address, null,
        "The address of Kubo's gateway [until the cluster has a key](peer.md#who-can-reach-kubo).",
        OmitWhen.WhenEmpty, "`/ip4/127.0.0.1/tcp/8080`");

    /// <summary>Null keeps the address that the repository has.</summary>
    public Multiaddr? GatewayAddress { get => Values.Get(GatewayAddressKey); init => Values = Values.With(GatewayAddressKey, value); }

    private static readonly Declaration<string> CollectorKey = Table.Add(
        "collector", Choice(PeerCollector, "kubo"), PeerCollector,
        "Who deletes unpinned blocks. Kubo reads all pinned content for that, and takes no uploads meanwhile.",
        OmitWhen.WhenDefault);

    public string Collector { get => Values.Get(CollectorKey); init => Values = Values.With(CollectorKey, value); }

    private static readonly Declaration<string> BlockAccessKey = Table.Add(
        "block_access", Choice(FileAccess, "api"), FileAccess,
        "Whether the peer reads and writes the files of blocks itself where that is safe, or always uses Kubo's API, which is slower.",
        OmitWhen.WhenDefault);

    public string BlockAccess { get => Values.Get(BlockAccessKey); init => Values = Values.With(BlockAccessKey, value); }

    static Schema ISection<KuboSection>.Schema => Keys;

    static KuboSection ISection<KuboSection>.CreateDefault(LoadingContext context) => new();

    KuboSection ISection<KuboSection>.Apply(RawSettings raw, LoadingContext context) =>
        new() { Values = Table.Apply(Values, raw) };

    RawSettings ISection<KuboSection>.ToRaw() => Table.Write(Values, new());
}
