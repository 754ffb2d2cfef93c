using System.Collections.Concurrent;
using System.Net;

namespace Cluster.Outgoing;

/// <summary>A proxy. Its address never contains the credentials, because error messages quote it.</summary>
public sealed record ProxyServer(Uri Address, NetworkCredential? Credential);

/// <summary>Chooses the proxy for a request from <c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c>, <c>ALL_PROXY</c> and <c>NO_PROXY</c>.</summary>
/// <param name="environment">Returns the value of a variable.</param>
/// <param name="warn">Receives a warning about each invalid variable.</param>
public sealed class ProxyVariables(Func<string, string?> environment, Action<string>? warn = null)
{
    private readonly ConcurrentDictionary<string, bool> _reported = [];

    /// <summary>
    /// Whether to read the variables as the command line of v1.1.6 does, on which scripts may rely. Go prefers the names in upper case,
    /// ignores <c>ALL_PROXY</c>, and rejects a password with a delimiter of URLs.
    /// </summary>
    public bool FollowsGo { get; init; }

    /// <summary>Returns null if the host is reached directly, as this machine always is.</summary>
    public ProxyServer? Find(string scheme, string[] namesOfHost, int port) =>
        namesOfHost.Any(host => ProxyExclusions.Contains(Read("NO_PROXY") ?? string.Empty, host, port)) ? null : Find(scheme);

    internal ProxyServer? Find(string scheme)
    {
        var name = scheme == "https" ? "HTTPS_PROXY" : "HTTP_PROXY";
        if (Read(name) is null && !FollowsGo)
            name = "ALL_PROXY";
        if (Read(name) is not { } value)
            return null;
        if (Parse(value.Trim()) is { } proxy)
            return proxy;

        // Go also connects directly. The value is not shown because it may contain a password.
        if (_reported.TryAdd(name, true))
        {
            warn?.Invoke($"{name} (or {name.ToLowerInvariant()}) is not a valid URL, so no proxy is used. "
                + $"Write it as http://HOST:PORT{(FollowsGo ? "" : " or socks5://HOST:PORT")}, "
                + "and percent-encode special characters in a password.");
        }

        return null;
    }

    private ProxyServer? Parse(string value)
    {
        var (scheme, rest) = value.Split("://", 2) is [var first, var second] ? (first, second) : ("http", value);

        // The h asks the proxy to resolve names, which .NET always lets it do.
        if (scheme.Equals("socks5h", StringComparison.OrdinalIgnoreCase))
            scheme = "socks5";

        // The host follows the last @, so a password may contain others.
        var at = rest.LastIndexOf('@');
        var login = rest[..Math.Max(at, 0)];
        if (!Uri.TryCreate($"{scheme}://{rest[(at + 1)..]}", UriKind.Absolute, out var address))
            return null;
        if (FollowsGo ? login.AsSpan().ContainsAny("/?#") : address.Scheme is not ("http" or "https" or "socks4" or "socks4a" or "socks5"))
            return null;
        var parts = Array.ConvertAll(login.Split(':', 2), Uri.UnescapeDataString);
        return new(address, login.Length == 0 ? null : new(parts[0], parts.ElementAtOrDefault(1)));
    }

    private string? Read(string name)
    {
        string[] spellings = FollowsGo ? [name, name.ToLowerInvariant()] : [name.ToLowerInvariant(), name];
        return spellings.Select(environment).FirstOrDefault(static value => !string.IsNullOrEmpty(value));
    }
}
