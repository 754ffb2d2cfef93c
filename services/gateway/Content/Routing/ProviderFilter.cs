using Libp2p;

namespace Cluster.Gateway.Content.Routing;

/// <summary>The parameters <c>filter-addrs</c> and <c>filter-protocols</c> of https://specs.ipfs.tech/routing/http-routing-v1/.</summary>
public sealed class ProviderFilter
{
    private const string Unknown = "unknown";

    private readonly HashSet<string> _wanted;
    private readonly HashSet<string> _unwanted;
    private readonly HashSet<string> _protocols;

    /// <summary>Reads the two comma-separated lists. An empty one filters nothing, and an unknown name matches nothing.</summary>
    public ProviderFilter(string addresses, string protocols)
    {
        var names = Split(addresses);
        _wanted = [.. names.Where(static name => name[0] != '!')];
        _unwanted = [.. names.Where(static name => name[0] == '!').Select(static name => name[1..])];
        _protocols = [.. Split(protocols)];
    }

    /// <summary>Returns the provider with the addresses that pass; null if it does not pass.</summary>
    public Provider? Apply(Provider provider)
    {
        if (_protocols.Count > 0 && !_protocols.Contains(provider.Protocol))
            return null;
        if (_wanted.Count + _unwanted.Count == 0)
            return provider;
        if (provider.Addresses.Count == 0)
            return _wanted.Contains(Unknown) ? provider : null;
        Multiaddr[] addresses = [.. provider.Addresses.Where(Passes)];
        return addresses.Length > 0 ? provider with { Addresses = addresses } : null;
    }

    private static string[] Split(string list) =>
        list.ToLowerInvariant().Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private bool Passes(Multiaddr address)
    {
        var names = address.Components.Select(static part => part.Protocol.Name).ToList();

        // Clients also know "/tls/http" by its older name.
        if (names is [.., "tls", "http"])
            names.Add("https");
        return !_unwanted.Overlaps(names) && (_wanted.Count == 0 || _wanted.Overlaps(names));
    }
}
