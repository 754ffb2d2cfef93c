namespace Cluster.Model.Configuration;

/// <summary>The optional group <c>api.restapi.console</c>, which v1.1.6 ignores.</summary>
public sealed record ConsoleSettings
{
    internal static readonly Setting Group = new("console", SettingKind.Group, OmitWhen.WhenEmpty)
    {
        GoType = "console",
        Members = [new("enabled", SettingKind.Boolean), new("gateways", SettingKind.List), new("hosts", SettingKind.List)],
    };

    /// <summary>Whether the web console is served. The API under <c>/api/v1/</c> is served either way.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>URLs of the IPFS gateways that links to content use, without a slash at the end.</summary>
    public IReadOnlyList<string> Gateways { get; init; } = [];

    /// <summary>Further names under which <c>/api/v1/</c> responds without credentials, in lower case and without a port.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    internal static ConsoleSettings FromRaw(RawSettings raw) => new()
    {
        Enabled = raw["console.enabled"] as bool? ?? true,
        Gateways = raw.List("console.gateways")?.Select(ParseGateway).ToArray() ?? [],
        Hosts = raw.List("console.hosts")?.Select(ParseHost).ToArray() ?? [],
    };

    internal RawSettings AddTo(RawSettings raw)
    {
        raw["console"] = !Enabled || Gateways.Count > 0 || Hosts.Count > 0;
        raw["console.enabled"] = Enabled;
        raw["console.gateways"] = Gateways;
        raw["console.hosts"] = Hosts;
        return raw;
    }

    // Every user gets these as links, so they carry no password and no other scheme.
    private static string ParseGateway(string text, int index)
    {
        if (!Uri.TryCreate(text.Trim(), UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" })
        {
            throw new ConfigurationException(
                $"restapi.console.gateways: entry {index + 1} is invalid; use a URL such as https://example.org, without user or query");
        }

        var path = url.AbsolutePath.TrimEnd('/');
        return url.GetLeftPart(UriPartial.Authority) + (path.EndsWith("/ipfs", StringComparison.Ordinal) ? path[..^5] : path);
    }

    private static string ParseHost(string text) => Uri.CheckHostName(text.Trim()) == UriHostNameType.Unknown
        ? throw new ConfigurationException(
            $"restapi.console.hosts: {GoQuote.Quote(text)} is invalid; use a name such as cluster.example.org, without scheme or port")
        : text.Trim().TrimEnd('.').ToLowerInvariant();
}
