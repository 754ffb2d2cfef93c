using System.Text;

namespace Libp2p;

/// <summary>The text form of a peerstore: one address per line, each ending with its peer id (the file <c>peerstore</c> of a configuration folder).</summary>
public static class PeerstoreFile
{
    private const int MaxLines = 100_000;

    /// <summary>Parses the addresses in order. Lines that do not start with a slash are comments; invalid ones are skipped.</summary>
    /// <param name="text">Content of the file.</param>
    /// <param name="damaged">Receives each invalid line and the reason.</param>
    public static IReadOnlyList<Multiaddr> Parse(string text, Action<string, string>? damaged = null)
    {
        var addresses = new List<Multiaddr>();
        foreach (string raw in text.Split('\n').Take(MaxLines))
        {
            string line = raw.TrimEnd('\r');
            if (!line.StartsWith('/')) continue;
            if (Multiaddr.TryParse(line, out var address, out string error)) addresses.Add(address);
            else damaged?.Invoke(line, error);
        }
        return addresses;
    }

    /// <summary>
    /// What of the addresses is used: those with a peer, each once. Of a peer with names only the names are, because addresses
    /// behind a name change.
    /// </summary>
    public static IReadOnlyList<Multiaddr> Usable(IReadOnlyList<Multiaddr> addresses)
    {
        var named = addresses.Where(a => a.PeerId is not null && HasName(a)).Select(a => a.PeerId!.Value).ToHashSet();
        // The order of peers is that of their first address, which is their priority.
        return [.. addresses.Where(a => a.PeerId is { } peer && (!named.Contains(peer) || HasName(a))).Distinct().GroupBy(a => a.PeerId!.Value).SelectMany(g => g)];
    }

    /// <summary>Writes addresses, one a line.</summary>
    public static string Format(IEnumerable<Multiaddr> addresses)
    {
        var text = new StringBuilder();
        foreach (var address in addresses) text.Append(address).Append('\n');
        return text.ToString();
    }

    /// <summary>Whether an address has a DNS name, which may lead to other IP addresses later.</summary>
    public static bool HasName(Multiaddr address) => Resolving.AddressResolver.HasName(address);
}
