using Libp2p;

namespace Cluster.Model.Configuration;

/// <summary>The component <c>api.ipfsproxy</c>.</summary>
public sealed record IpfsProxySection : ISection<IpfsProxySection>
{
    private const string Component = "ipfsproxy";
    private const int MinHeaderBytes = 4096;

    private static readonly Schema Keys = new("api", Component, "CLUSTER_IPFSPROXY", "ipfsproxy.jsonConfig",
    [
        new("listen_multiaddress", SettingKind.TextOrList),
        new("node_multiaddress", SettingKind.Text),
        new("node_https", SettingKind.Boolean, OmitWhen.WhenEmpty),
        new("ssl_cert_file", SettingKind.Text, OmitWhen.WhenEmpty),
        new("ssl_key_file", SettingKind.Text, OmitWhen.WhenEmpty),
        new("basic_auth_credentials", SettingKind.Map, OmitWhen.WhenEmpty) { Secret = true },
        new("log_file", SettingKind.Text),
        new("read_timeout", SettingKind.Text),
        new("read_header_timeout", SettingKind.Text),
        new("write_timeout", SettingKind.Text),
        new("idle_timeout", SettingKind.Text),
        new("max_header_bytes", SettingKind.Integer),
        new("extract_headers_extra", SettingKind.List, OmitWhen.WhenEmpty),
        new("extract_headers_path", SettingKind.Text, OmitWhen.WhenDefault),
        new("extract_headers_ttl", SettingKind.Text, OmitWhen.WhenDefault),
    ]);

    static Schema ISection<IpfsProxySection>.Schema => Keys;

    public IReadOnlyList<Multiaddr> ListenAddresses { get; init; } = [];

    /// <summary>Address of the RPC API of the IPFS daemon.</summary>
    public Multiaddr NodeAddress { get; init; } = Multiaddr.Empty;

    public bool NodeHttps { get; init; }

    /// <summary>
    /// Value in the file, relative to the configuration directory; empty without TLS. v1.1.6 has neither TLS nor authentication here.
    /// </summary>
    public string SslCertFile { get; init; } = string.Empty;

    public string SslKeyFile { get; init; } = string.Empty;

    /// <summary>Paths of the certificate and the key; null without TLS.</summary>
    public (string Certificate, string Key)? Tls { get; init; }

    /// <summary>Passwords by user; null disables authentication.</summary>
    public IReadOnlyDictionary<string, string>? BasicAuthCredentials { get; init; }

    public string LogFile { get; init; } = string.Empty;

    /// <summary>Path of the access log; empty disables it.</summary>
    public string LogPath { get; init; } = string.Empty;

    public GoDuration ReadTimeout { get; init; }

    public GoDuration ReadHeaderTimeout { get; init; } = GoDuration.FromSeconds(5);

    public GoDuration WriteTimeout { get; init; }

    public GoDuration IdleTimeout { get; init; } = GoDuration.FromMinutes(1);

    public int MaxHeaderBytes { get; init; } = MinHeaderBytes;

    /// <summary>Additional headers that are copied from responses of the IPFS daemon.</summary>
    public IReadOnlyList<string> ExtractHeadersExtra { get; init; } = [];

    public string ExtractHeadersPath { get; init; } = "/api/v0/version";

    public GoDuration ExtractHeadersTtl { get; init; } = GoDuration.FromMinutes(5);

    static IpfsProxySection ISection<IpfsProxySection>.CreateDefault(LoadingContext context) => new()
    {
        ListenAddresses = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/9095")],
        NodeAddress = Multiaddr.Parse("/ip4/127.0.0.1/tcp/5001"),
    };

    IpfsProxySection ISection<IpfsProxySection>.Apply(RawSettings raw, LoadingContext context)
    {
        var listen = MultiaddrSettings.Parse(raw.List("listen_multiaddress"), "error parsing proxy listen_multiaddress");
        var node = raw.Text("node_multiaddress");
        var extra = raw.List("extract_headers_extra");
        var logFile = raw.TextOr("log_file", LogFile);
        var (certificate, key) = (raw.Text("ssl_cert_file"), raw.Text("ssl_key_file"));
        var section = this with
        {
            SslCertFile = certificate,
            SslKeyFile = key,
            Tls = TlsFileValidator.Resolve(certificate, key, context),
            BasicAuthCredentials = raw.Map("basic_auth_credentials"),
            ListenAddresses = listen.Count > 0 ? listen : ListenAddresses,
            NodeAddress = node.Length > 0 ? MultiaddrSettings.Parse(node, "error parsing ipfs node_multiaddress") : NodeAddress,
            NodeHttps = raw.Boolean("node_https") || NodeHttps,
            LogFile = logFile,
            LogPath = logFile.Length == 0 ? string.Empty : context.InFolder(logFile),
            ReadTimeout = raw.Duration("read_timeout", Component, ReadTimeout),
            ReadHeaderTimeout = raw.Duration("read_header_timeout", Component, ReadHeaderTimeout),
            WriteTimeout = raw.Duration("write_timeout", Component, WriteTimeout),
            IdleTimeout = raw.Duration("idle_timeout", Component, IdleTimeout),
            ExtractHeadersTtl = raw.Duration("extract_headers_ttl", Component, ExtractHeadersTtl),
            MaxHeaderBytes = raw.IntOr("max_header_bytes", MinHeaderBytes),
            ExtractHeadersExtra = extra is { Count: > 0 } ? extra : ExtractHeadersExtra,
            ExtractHeadersPath = raw.TextOr("extract_headers_path", ExtractHeadersPath),
        };
        return section.Validate() is { } error ? throw new ConfigurationException(error) : section;
    }

    RawSettings ISection<IpfsProxySection>.ToRaw() => new()
    {
        ["listen_multiaddress"] = MultiaddrSettings.ToTexts(ListenAddresses),
        ["node_multiaddress"] = NodeAddress.ToString(),
        ["node_https"] = NodeHttps,
        ["ssl_cert_file"] = SslCertFile,
        ["ssl_key_file"] = SslKeyFile,
        ["basic_auth_credentials"] = BasicAuthCredentials,
        ["log_file"] = LogFile,
        ["read_timeout"] = ReadTimeout.ToString(),
        ["read_header_timeout"] = ReadHeaderTimeout.ToString(),
        ["write_timeout"] = WriteTimeout.ToString(),
        ["idle_timeout"] = IdleTimeout.ToString(),
        ["max_header_bytes"] = (long)MaxHeaderBytes,
        ["extract_headers_extra"] = ExtractHeadersExtra,
        ["extract_headers_path"] = ExtractHeadersPath,
        ["extract_headers_ttl"] = ExtractHeadersTtl.ToString(),
    };

    // If several settings are invalid, v1.1.6 reports the last one.
    private string? Validate()
    {
        string? error = null;
        if (ReadTimeout < GoDuration.Zero)
            error = "ipfsproxy.read_timeout is invalid";
        if (ReadHeaderTimeout < GoDuration.Zero)
            error = "ipfsproxy.read_header_timeout is invalid";
        if (WriteTimeout < GoDuration.Zero)
            error = "ipfsproxy.write_timeout is invalid";
        if (IdleTimeout < GoDuration.Zero)
            error = "ipfsproxy.idle_timeout invalid";
        if (ExtractHeadersTtl < GoDuration.Zero)
            error = "ipfsproxy.extract_headers_ttl is invalid";
        if (MaxHeaderBytes < MinHeaderBytes)
            error = $"ipfsproxy.max_header_size must be greater or equal to {MinHeaderBytes}";
        if (BasicAuthCredentials is { Count: 0 })
            error = "ipfsproxy.basic_auth_creds should be null or have at least one entry";
        return error;
    }
}
