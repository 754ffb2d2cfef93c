using Ipld;
using static Cluster.Model.Configuration.SettingTypes;

namespace Cluster.Model.Configuration;

/// <summary>The optional group <c>api.restapi.console</c>, which v1.1.6 ignores.</summary>
public sealed record ConsoleSettings
{
    internal static readonly SettingTable Table = new("api.restapi.console", "console.");

    internal static readonly Setting Group =
        new("console", SettingKind.Group, OmitWhen.WhenEmpty) { GoType = "console", Members = Table.Settings };

    private SettingValues Values { get; init; } = SettingValues.Defaults;

    private static readonly Declaration<bool> EnabledKey = Table.Add(
        "enabled", Flag, true,
        "Serves the web console at `/console`. The API stays either way.");

    public bool Enabled { get => Values.Get(EnabledKey); init => Values = Values.With(EnabledKey, value); }

    private static readonly Declaration<IReadOnlyList<string>> GatewaysKey = Table.Add(
        "gateways", List("a list of URLs", ParseGateway), [],
        "IPFS gateways for links to content, such as `https://ipfs.example.org`.",
        defaultText: "the [content gateway](content-gateway.md), or else with `--with-ipfs` Kubo's gateway");

    /// <summary>The URLs have no slash at the end.</summary>
    public IReadOnlyList<string> Gateways { get => Values.Get(GatewaysKey); init => Values = Values.With(GatewaysKey, value); }

    private static readonly Declaration<IReadOnlyList<string>> HostsKey = Table.Add(
        "hosts", List("a list of names", static (text, _, name) => ParseHost(text, name)), [],
        "Further [host names](access.md#web-pages) of a peer without credentials.");

    /// <summary>The names are in lower case and have no port.</summary>
    public IReadOnlyList<string> Hosts { get => Values.Get(HostsKey); init => Values = Values.With(HostsKey, value); }

    internal static ConsoleSettings FromRaw(RawSettings raw) => new() { Values = Table.Apply(SettingValues.Defaults, raw) };

    internal RawSettings AddTo(RawSettings raw)
    {
        raw["console"] = Table.Declarations.Any(each => !RawSettings.AreEqual(each.ToRaw(Values), each.ToRaw(SettingValues.Defaults)));
        return Table.Write(Values, raw);
    }

    // Every user gets these as links, so they carry no password and no other scheme.
    private static string ParseGateway(string text, int index, string name)
    {
        if (!Uri.TryCreate(text.Trim(), UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" })
        {
            throw new ConfigurationException(
                $"{name}: entry {index + 1} is invalid; use a URL such as https://example.org, without user or query");
        }

        var path = url.AbsolutePath.TrimEnd('/');
        return url.GetLeftPart(UriPartial.Authority) + (path.EndsWith("/ipfs", StringComparison.Ordinal) ? path[..^5] : path);
    }

    private static string ParseHost(string text, string name) => Uri.CheckHostName(text.Trim()) == UriHostNameType.Unknown
        ? throw new ConfigurationException(
            $"{name}: {GoQuote.Quote(text)} is invalid; use a name such as cluster.example.org, without scheme or port")
        : text.Trim().TrimEnd('.').ToLowerInvariant();
}
