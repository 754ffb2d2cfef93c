using Libp2p;

namespace Cluster.Model.Configuration;

/// <summary>Reads multiaddresses from settings.</summary>
internal static class MultiaddrSettings
{
    /// <summary>
    /// Parses all addresses. The error text begins with <paramref name="errorPrefix"/>, followed by the reason for the first invalid
    /// address.
    /// </summary>
    public static IReadOnlyList<Multiaddr> Parse(IReadOnlyList<string>? texts, string errorPrefix)
    {
        if (texts is null)
            return [];
        var addresses = new Multiaddr[texts.Count];
        for (var i = 0; i < addresses.Length; i++)
            addresses[i] = Parse(texts[i], errorPrefix);
        return addresses;
    }

    public static Multiaddr Parse(string text, string errorPrefix) =>
        GoAddressParser.TryParseMultiaddr(text, out var address, out var error)
            ? address
            : throw new ConfigurationException($"{errorPrefix}: {error}");

    public static string[] ToTexts(IReadOnlyList<Multiaddr> addresses) => [.. addresses.Select(address => address.ToString())];
}
