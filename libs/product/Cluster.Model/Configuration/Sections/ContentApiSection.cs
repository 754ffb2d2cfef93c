using System.Text;
using Ipld;
using Libp2p;
using static Cluster.Model.Configuration.SettingTypes;

namespace Cluster.Model.Configuration;

/// <summary>The optional component <c>api.content</c>: the gateway that serves pinned content. v1.1.6 ignores it.</summary>
public sealed record ContentApiSection : ISection<ContentApiSection>
{
    /// <summary>The variable that sets <see cref="ListenAddresses"/>. It also starts the gateway if the file lacks the section.</summary>
    public const string ListenVariable = "CLUSTER_CONTENT_LISTENMULTIADDRESS";

    /// <summary>The default of <see cref="Domain"/>.</summary>
    public const string LocalDomain = "localhost";

    private const string Open = "open";
    private const string KeysOnly = "keys";

    internal static readonly SettingTable Table = new("api.content");

    private static readonly Schema Keys = new("api", "content", "CLUSTER_CONTENT", "content", Table.Settings);

    private SettingValues Values { get; init; } = SettingValues.Defaults;

    private static readonly Declaration<IReadOnlyList<Multiaddr>> ListenAddressesKey = Table.Add(
        "listen_multiaddress", Addresses, [Multiaddr.Parse("/ip4/127.0.0.1/tcp/9098")],
        "Where the gateway listens, by TCP or at `/unix/...`.");

    public IReadOnlyList<Multiaddr> ListenAddresses
    {
        get => Values.Get(ListenAddressesKey);
        init => Values = Values.With(ListenAddressesKey, value);
    }

    private static readonly Declaration<Multiaddr?> IpfsGatewayAddressKey = Table.Add(
        "ipfs_gateway_multiaddress", Address, null,
        "Where this peer reaches the HTTP gateway of its IPFS daemon. By default, a listener on all interfaces is reached at the host "
        + "of `ipfshttp.node_multiaddress`.",
        OmitWhen.WhenEmpty, "`Addresses.Gateway` of the IPFS daemon");

    public Multiaddr? IpfsGatewayAddress
    {
        get => Values.Get(IpfsGatewayAddressKey);
        init => Values = Values.With(IpfsGatewayAddressKey, value);
    }

    private static readonly Declaration<ServedContent?> ServeKey = Table.Add(
        "serve", Choice<ServedContent>(), null,
        "What readers may request. Each value includes the ones before it. `sites` serves only sites. `pins` adds every pin. `blocks` "
        + "adds single blocks and [routing](../share/ipfs-clients.md). `stored` adds [whatever the IPFS daemons "
        + "store](content-gateway.md#content-that-is-not-a-pin).",
        OmitWhen.WhenEmpty, "`pins`, or `blocks` if the peer runs its own Kubo in the public network");

    /// <summary>The value in the file; null if the network decides. See <see cref="GetServe"/>.</summary>
    public ServedContent? Serve { get => Values.Get(ServeKey); init => Values = Values.With(ServeKey, value); }

    private static readonly Declaration<string> AccessKey = Table.Add(
        "access", Choice(Open, KeysOnly), "",
        "With `keys`, pins need [a key or a signed link](content-gateway.md#keys-and-signed-links), and `serve` cannot exceed `pins`.",
        OmitWhen.WhenEmpty, "`keys` once a cluster in a private network has a key, and otherwise `open`");

    /// <summary>Whether <c>access</c> is <c>keys</c>, so that pins are served only for keys and signed links. Sites stay public.</summary>
    public bool NeedsKey
    {
        get => Values.Get(AccessKey) == KeysOnly;
        init => Values = Values.With(AccessKey, value ? KeysOnly : IsExplicitlyOpen ? Open : "");
    }

    /// <summary>Whether <c>access</c> is set to <c>open</c>, as opposed to being absent. No warning is then given about it.</summary>
    public bool IsExplicitlyOpen
    {
        get => Values.Get(AccessKey) == Open;
        init => Values = Values.With(AccessKey, NeedsKey ? KeysOnly : value ? Open : "");
    }

    private static readonly Declaration<long> CacheBytesKey = Table.Add(
        "cache_bytes", AtLeast(1 << 20) with { IgnoresEmpty = true }, 64 << 20,
        "The memory for the cache of directories and small files.",
        OmitWhen.WhenDefault);

    public long CacheBytes { get => Values.Get(CacheBytesKey); init => Values = Values.With(CacheBytesKey, value); }

    private static readonly Declaration<string> PublicUrlKey = Table.Add(
        "public_url", Text("a URL without a path", ParsePublicUrl, static url => url), "",
        "The URL that links use, such as that of a load balancer.");

    /// <summary>The URL has no slash at the end, and is empty if there is none.</summary>
    public string PublicUrl { get => Values.Get(PublicUrlKey); init => Values = Values.With(PublicUrlKey, value); }

    private static readonly Declaration<string> DomainKey = Table.Add(
        "domain", Text("a host name", ParseDomain, static domain => domain), LocalDomain,
        "The parent of the hosts `CID.ipfs.DOMAIN`, `NAME.ipns.DOMAIN` and `SITE.DOMAIN`.");

    /// <summary>The name is in lower case.</summary>
    public string Domain { get => Values.Get(DomainKey); init => Values = Values.With(DomainKey, value); }

    private static readonly Declaration<IReadOnlyDictionary<PeerId, Uri>> PeerGatewaysKey = Table.Add(
        "peer_gateways", UrlsByPeer, new Dictionary<PeerId, Uri>(),
        "The URLs of the Kubo gateways of [IPFS Cluster's peers](coming-from-ipfs-cluster.md), by cluster peer ID.",
        OmitWhen.WhenEmpty);

    public IReadOnlyDictionary<PeerId, Uri> PeerGateways
    {
        get => Values.Get(PeerGatewaysKey);
        init => Values = Values.With(PeerGatewaysKey, value);
    }

    private static readonly Declaration<string> NamesSecretFileKey = Table.Add(
        "names_secret_file", FilePath, "",
        "The secret from which the [IPNS keys of sites](../share/ipns.md) are derived.",
        OmitWhen.WhenEmpty);

    public string NamesSecretFile { get => Values.Get(NamesSecretFileKey); init => Values = Values.With(NamesSecretFileKey, value); }

    /// <summary>The absolute path of <see cref="NamesSecretFile"/>; empty if this peer signs no names.</summary>
    public string NamesSecretPath { get; init; } = "";

    private static readonly Declaration<string> SslCertFileKey = Table.Add(
        "ssl_cert_file", FilePath, "",
        "The certificate for [TLS](access.md#tls).",
        OmitWhen.WhenEmpty);

    public string SslCertFile { get => Values.Get(SslCertFileKey); init => Values = Values.With(SslCertFileKey, value); }

    private static readonly Declaration<string> SslKeyFileKey = Table.Add(
        "ssl_key_file", FilePath, "",
        "The key of that certificate.",
        OmitWhen.WhenEmpty);

    public string SslKeyFile { get => Values.Get(SslKeyFileKey); init => Values = Values.With(SslKeyFileKey, value); }

    /// <summary>The paths of the certificate and the key; null without TLS.</summary>
    public (string Certificate, string Key)? Tls { get; init; }

    private static readonly Declaration<string> LogFileKey = Table.Add(
        "log_file", FilePath, "",
        "A file for the access log. Without one, requests go to the peer's log.",
        OmitWhen.WhenEmpty);

    public string LogFile { get => Values.Get(LogFileKey); init => Values = Values.With(LogFileKey, value); }

    /// <summary>The absolute path of <see cref="LogFile"/>; empty if there is none.</summary>
    public string LogPath { get; init; } = "";

    private static readonly Declaration<GoDuration> ReadHeaderTimeoutKey = Table.Add(
        "read_header_timeout", Duration, GoDuration.FromSeconds(5),
        "The time for the headers of a request to arrive. `0s` means no limit.",
        OmitWhen.WhenDefault);

    public GoDuration ReadHeaderTimeout
    {
        get => Values.Get(ReadHeaderTimeoutKey);
        init => Values = Values.With(ReadHeaderTimeoutKey, value);
    }

    private static readonly Declaration<GoDuration> WriteTimeoutKey = Table.Add(
        "write_timeout", Duration, GoDuration.Zero,
        "The time for the whole response. `0s` means no limit.",
        OmitWhen.WhenDefault);

    public GoDuration WriteTimeout { get => Values.Get(WriteTimeoutKey); init => Values = Values.With(WriteTimeoutKey, value); }

    private static readonly Declaration<GoDuration> IdleTimeoutKey = Table.Add(
        "idle_timeout", Duration, GoDuration.FromMinutes(2),
        "How long a connection without a request stays open.",
        OmitWhen.WhenDefault);

    public GoDuration IdleTimeout { get => Values.Get(IdleTimeoutKey); init => Values = Values.With(IdleTimeoutKey, value); }

    private static readonly Declaration<int> MaxHeaderBytesKey = Table.Add(
        "max_header_bytes", Range(4096, 1 << 20) with { IgnoresEmpty = true }, 16 * 1024,
        "The size of the request headers. It is higher than in the other APIs, because browsers send the cookies of sites.",
        OmitWhen.WhenDefault);

    public int MaxHeaderBytes { get => Values.Get(MaxHeaderBytesKey); init => Values = Values.With(MaxHeaderBytesKey, value); }

    private static SettingType<IReadOnlyDictionary<PeerId, Uri>> UrlsByPeer => new(
        SettingKind.Map,
        "a map",
        static (raw, name) => ParsePeerGateways((IReadOnlyDictionary<string, string>)raw, name),
        static urls => urls.Count == 0 ? null : urls.ToDictionary(static url => url.Key.ToString(), static url => Format(url.Value)));

    /// <summary>Returns what is served. Blocks reveal what bitswap reveals, so they are the default only in the public network.</summary>
    /// <param name="network">The network of the peer's own Kubo; null for another IPFS daemon.</param>
    public ServedContent GetServe(string? network) =>
        Serve ?? (network == IpfsNetworks.Public && !NeedsKey ? ServedContent.Blocks : ServedContent.Pins);

    /// <summary>Returns the URL to which links append <c>/ipfs/CID</c>; null if there is none, or if only sites are served.</summary>
    /// <param name="hostName">The name of this machine, for a gateway that listens on all interfaces.</param>
    public string? GetLinkUrl(string hostName)
    {
        if (Serve == ServedContent.Sites)
            return null;
        if (PublicUrl.Length > 0)
            return PublicUrl;
        var scheme = Tls is null ? "http" : "https";
        foreach (var address in ListenAddresses)
        {
            if (address.TryGetTcpEndPoint(out var at) && at.Port > 0)
                return address.IsUnspecified ? FormattableString.Invariant($"{scheme}://{hostName}:{at.Port}") : $"{scheme}://{at}";
        }

        return null;
    }

    /// <summary>Returns the first of the console's hosts that served pages would share cookies or an origin with, or null.</summary>
    public string? FindSharedHost(IEnumerable<string> consoleHosts) => consoleHosts.FirstOrDefault(host =>
        (PublicUrl.Length > 0 && host == new Uri(PublicUrl).IdnHost)
        || (Domain != LocalDomain && (host == Domain || host.EndsWith("." + Domain, StringComparison.Ordinal))));

    static Schema ISection<ContentApiSection>.Schema => Keys;

    static ContentApiSection ISection<ContentApiSection>.CreateDefault(LoadingContext context) => new();

    ContentApiSection ISection<ContentApiSection>.Apply(RawSettings raw, LoadingContext context)
    {
        var section = new ContentApiSection { Values = Table.Apply(Values, raw) };
        if (section is { NeedsKey: true, Serve: >= ServedContent.Blocks })
        {
            throw new ConfigurationException(
                "content.access: keys cannot be combined with serve: blocks or stored, which serve content that belongs to no user's pin; "
                + "set serve to pins");
        }

        return section with
        {
            NamesSecretPath = section.NamesSecretFile.Length == 0 ? "" : context.InFolder(section.NamesSecretFile),
            Tls = TlsFileValidator.Resolve(section.SslCertFile, section.SslKeyFile, context),
            LogPath = section.LogFile.Length == 0 ? "" : context.InFolder(section.LogFile),
        };
    }

    RawSettings ISection<ContentApiSection>.ToRaw() => Table.Write(Values, new());

    private static string ParseDomain(string text, string name) =>
        text.Length == 0 ? LocalDomain
        : text.Trim().TrimEnd('.') is var host && Uri.CheckHostName(host) == UriHostNameType.Dns && Ascii.IsValid(host)
            ? host.ToLowerInvariant()
            : throw new ConfigurationException(
                $"{name}: {GoQuote.Quote(text)} is invalid; use an ASCII name such as example.net, without scheme or port");

    private static string ParsePublicUrl(string text, string name) => text.Length == 0 ? "" : Format(ParseUrl(text, name));

    // Redirects and listings use absolute paths, so a gateway cannot live below a path.
    private static Uri ParseUrl(string text, string name) =>
        Uri.TryCreate(text.Trim(), UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", AbsolutePath: "/", Query: "", Fragment: "" }
            ? url
            : throw new ConfigurationException(
                $"{name} is invalid; use a URL such as https://files.example.net, without user, path or query");

    private static string Format(Uri url) => url.GetLeftPart(UriPartial.Authority);

    private static Dictionary<PeerId, Uri> ParsePeerGateways(IReadOnlyDictionary<string, string> entries, string name)
    {
        var gateways = new Dictionary<PeerId, Uri>();
        foreach (var (peer, url) in entries)
        {
            if (!PeerId.TryParse(peer, out var id, out _))
                throw new ConfigurationException($"{name}: {GoQuote.Quote(peer)} is not the ID of a cluster peer");
            gateways[id] = ParseUrl(url, name);
        }

        return gateways;
    }
}
