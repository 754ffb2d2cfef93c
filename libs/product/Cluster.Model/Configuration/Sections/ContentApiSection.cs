using System.Text;
using Libp2p;

namespace Cluster.Model.Configuration;

/// <summary>The optional component <c>api.content</c>: the gateway that serves pinned content. v1.1.6 ignores it.</summary>
public sealed record ContentApiSection : ISection<ContentApiSection>
{
    /// <summary>The variable that sets <see cref="ListenAddresses"/>. It also starts the gateway if the file lacks the section.</summary>
    public const string ListenVariable = "CLUSTER_CONTENT_LISTENMULTIADDRESS";

    /// <summary>The default of <see cref="Domain"/>.</summary>
    public const string LocalDomain = "localhost";

    private const string Component = "content";
    private const int MinHeaderBytes = 4096;
    private const long MinCacheBytes = 1 << 20;

    private static readonly Schema Keys = new("api", Component, "CLUSTER_CONTENT", "content",
    [
        new("listen_multiaddress", SettingKind.TextOrList),
        new("ipfs_gateway_multiaddress", SettingKind.Text, OmitWhen.WhenEmpty),
        new("serve", SettingKind.Text, OmitWhen.WhenEmpty),
        new("access", SettingKind.Text, OmitWhen.WhenEmpty),
        new("cache_bytes", SettingKind.Integer, OmitWhen.WhenDefault),
        new("public_url", SettingKind.Text),
        new("domain", SettingKind.Text),
        new("peer_gateways", SettingKind.Map, OmitWhen.WhenEmpty),
        new("names_secret_file", SettingKind.Text, OmitWhen.WhenEmpty),
        new("ssl_cert_file", SettingKind.Text, OmitWhen.WhenEmpty),
        new("ssl_key_file", SettingKind.Text, OmitWhen.WhenEmpty),
        new("log_file", SettingKind.Text, OmitWhen.WhenEmpty),
        new("read_header_timeout", SettingKind.Text, OmitWhen.WhenDefault),
        new("write_timeout", SettingKind.Text, OmitWhen.WhenDefault),
        new("idle_timeout", SettingKind.Text, OmitWhen.WhenDefault),
        new("max_header_bytes", SettingKind.Integer, OmitWhen.WhenDefault),
    ]);

    static Schema ISection<ContentApiSection>.Schema => Keys;

    public IReadOnlyList<Multiaddr> ListenAddresses { get; init; } = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/9098")];

    /// <summary>The address of the HTTP gateway of the IPFS daemon; null for the one in its configuration.</summary>
    public Multiaddr? IpfsGatewayAddress { get; init; }

    /// <summary>The value in the file; null if the network decides. See <see cref="GetServe"/>.</summary>
    public ServedContent? Serve { get; init; }

    /// <summary>Whether <c>access</c> is <c>keys</c>, so that pins are served only for keys and signed links. Sites stay public.</summary>
    public bool NeedsKey { get; init; }

    /// <summary>Whether <c>access</c> is set to <c>open</c>, as opposed to being absent. No warning is then given about it.</summary>
    public bool IsExplicitlyOpen { get; init; }

    /// <summary>The memory for directories and small files, including those that are being read or sent.</summary>
    public long CacheBytes { get; init; } = 64 << 20;

    /// <summary>The URL under which readers reach the gateway, without a slash at the end; empty if there is none.</summary>
    public string PublicUrl { get; init; } = "";

    /// <summary>The parent of the hosts <c>CID.ipfs.DOMAIN</c> and <c>SITE.DOMAIN</c>, in lower case.</summary>
    public string Domain { get; init; } = LocalDomain;

    /// <summary>The gateways of the IPFS daemons of peers that cannot relay content themselves.</summary>
    public IReadOnlyDictionary<PeerId, Uri> PeerGateways { get; init; } = new Dictionary<PeerId, Uri>();

    /// <summary>The value in the file, relative to the configuration directory.</summary>
    public string NamesSecretFile { get; init; } = "";

    /// <summary>The path of the secret from which the IPNS keys of sites are derived; empty if this peer signs no names.</summary>
    public string NamesSecretPath { get; init; } = "";

    public string SslCertFile { get; init; } = "";

    public string SslKeyFile { get; init; } = "";

    /// <summary>The paths of the certificate and the key; null without TLS.</summary>
    public (string Certificate, string Key)? Tls { get; init; }

    public string LogFile { get; init; } = "";

    /// <summary>The path of the access log; empty if requests go to the peer's log.</summary>
    public string LogPath { get; init; } = "";

    public GoDuration ReadHeaderTimeout { get; init; } = GoDuration.FromSeconds(5);

    public GoDuration WriteTimeout { get; init; }

    public GoDuration IdleTimeout { get; init; } = GoDuration.FromMinutes(2);

    /// <summary>The limit is higher than that of the other APIs, because browsers send the cookies of sites.</summary>
    public int MaxHeaderBytes { get; init; } = 16 * 1024;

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

    static ContentApiSection ISection<ContentApiSection>.CreateDefault(LoadingContext context) => new();

    ContentApiSection ISection<ContentApiSection>.Apply(RawSettings raw, LoadingContext context)
    {
        var listen = MultiaddrSettings.Parse(raw.List("listen_multiaddress"), "error parsing content.listen_multiaddress");
        var (certificate, key) = (raw.Text("ssl_cert_file"), raw.Text("ssl_key_file"));
        var (secret, log) = (raw.Text("names_secret_file"), raw.Text("log_file"));
        var section = new ContentApiSection
        {
            ListenAddresses = listen.Count > 0 ? listen : ListenAddresses,
            IpfsGatewayAddress = raw.Text("ipfs_gateway_multiaddress") is { Length: > 0 } gateway
                ? MultiaddrSettings.Parse(gateway, "error parsing content.ipfs_gateway_multiaddress")
                : null,
            Serve = ParseServe(raw.Text("serve")),
            NeedsKey = raw.Text("access") switch
            {
                "" or "open" => false,
                "keys" => true,
                var text => throw new ConfigurationException($"content.access: {GoQuote.Quote(text)} is unknown; use open or keys"),
            },
            IsExplicitlyOpen = raw.Text("access") == "open",
            CacheBytes = raw.Integer("cache_bytes") switch
            {
                0 => CacheBytes,
                >= MinCacheBytes and var bytes => bytes,
                _ => throw new ConfigurationException($"content.cache_bytes is too small; use at least {MinCacheBytes}"),
            },
            PublicUrl = raw.Text("public_url") is { Length: > 0 } url ? Format(ParseUrl(url, "public_url")) : "",
            Domain = ParseDomain(raw.TextOr("domain", LocalDomain)),
            PeerGateways = ParsePeerGateways(raw.Map("peer_gateways")),
            NamesSecretFile = secret,
            NamesSecretPath = secret.Length == 0 ? "" : context.InFolder(secret),
            SslCertFile = certificate,
            SslKeyFile = key,
            Tls = TlsFileValidator.Resolve(certificate, key, context),
            LogFile = log,
            LogPath = log.Length == 0 ? "" : context.InFolder(log),
            ReadHeaderTimeout = ReadDuration(raw, "read_header_timeout", ReadHeaderTimeout),
            WriteTimeout = ReadDuration(raw, "write_timeout", WriteTimeout),
            IdleTimeout = ReadDuration(raw, "idle_timeout", IdleTimeout),
            MaxHeaderBytes = raw.IntOr("max_header_bytes", MaxHeaderBytes),
        };
        if (section is { NeedsKey: true, Serve: >= ServedContent.Blocks })
        {
            throw new ConfigurationException(
                "content.access: keys cannot be combined with serve: blocks or stored, which serve content that belongs to no user's pin; "
                + "set serve to pins");
        }

        return section.MaxHeaderBytes is < MinHeaderBytes or > 1 << 20
            ? throw new ConfigurationException("content.max_header_bytes is out of range; use 4096 to 1048576")
            : section;
    }

    RawSettings ISection<ContentApiSection>.ToRaw() => new()
    {
        ["listen_multiaddress"] = MultiaddrSettings.ToTexts(ListenAddresses),
        ["ipfs_gateway_multiaddress"] = IpfsGatewayAddress?.ToString() ?? "",
        ["serve"] = Serve?.ToString().ToLowerInvariant() ?? "",
        ["access"] = NeedsKey ? "keys" : IsExplicitlyOpen ? "open" : "",
        ["cache_bytes"] = CacheBytes,
        ["public_url"] = PublicUrl,
        ["domain"] = Domain,
        ["peer_gateways"] = PeerGateways.Count == 0
            ? null
            : PeerGateways.ToDictionary(static entry => entry.Key.ToString(), static entry => Format(entry.Value)),
        ["names_secret_file"] = NamesSecretFile,
        ["ssl_cert_file"] = SslCertFile,
        ["ssl_key_file"] = SslKeyFile,
        ["log_file"] = LogFile,
        ["read_header_timeout"] = ReadHeaderTimeout.ToString(),
        ["write_timeout"] = WriteTimeout.ToString(),
        ["idle_timeout"] = IdleTimeout.ToString(),
        ["max_header_bytes"] = (long)MaxHeaderBytes,
    };

    private static GoDuration ReadDuration(RawSettings raw, string key, GoDuration fallback) =>
        raw.Duration(key, Component, fallback) is var value && value < GoDuration.Zero
            ? throw new ConfigurationException($"content.{key} is negative; use 0s for no limit")
            : value;

    private static ServedContent? ParseServe(string text) => text switch
    {
        "" => null,
        "sites" => ServedContent.Sites,
        "pins" => ServedContent.Pins,
        "blocks" => ServedContent.Blocks,
        "stored" => ServedContent.Stored,
        _ => throw new ConfigurationException($"content.serve: {GoQuote.Quote(text)} is unknown; use sites, pins, blocks or stored"),
    };

    private static string ParseDomain(string text) =>
        text.Trim().TrimEnd('.') is var name && Uri.CheckHostName(name) == UriHostNameType.Dns && Ascii.IsValid(name)
            ? name.ToLowerInvariant()
            : throw new ConfigurationException(
                $"content.domain: {GoQuote.Quote(text)} is invalid; use an ASCII name such as example.net, without scheme or port");

    // Redirects and listings use absolute paths, so a gateway cannot live below a path.
    private static Uri ParseUrl(string text, string key) =>
        Uri.TryCreate(text.Trim(), UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", AbsolutePath: "/", Query: "", Fragment: "" }
            ? url
            : throw new ConfigurationException(
                $"content.{key} is invalid; use a URL such as https://files.example.net, without user, path or query");

    private static string Format(Uri url) => url.GetLeftPart(UriPartial.Authority);

    private static Dictionary<PeerId, Uri> ParsePeerGateways(IReadOnlyDictionary<string, string>? entries)
    {
        var gateways = new Dictionary<PeerId, Uri>();
        foreach (var (peer, url) in entries ?? new Dictionary<string, string>())
        {
            if (!PeerId.TryParse(peer, out var id, out _))
                throw new ConfigurationException($"content.peer_gateways: {GoQuote.Quote(peer)} is not the ID of a cluster peer");
            gateways[id] = ParseUrl(url, "peer_gateways");
        }

        return gateways;
    }
}
