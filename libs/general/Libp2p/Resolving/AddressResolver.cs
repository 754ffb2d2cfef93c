using System.Net;
using System.Net.Sockets;

namespace Libp2p.Resolving;

/// <summary>Resolves the DNS names in multiaddresses.</summary>
internal sealed class AddressResolver(IDnsResolver dns)
{
    private const int MaxDepth = 4;
    private const int MaxResults = 100;
    private const string DnsAddrPrefix = "dnsaddr=";

    /// <summary>The addresses behind an address; itself if it has no name in it.</summary>
    /// <exception cref="IOException">A lookup failed, and no other one found an address.</exception>
    public async Task<IReadOnlyList<Multiaddr>> ResolveAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        var errors = new List<IOException>();
        var results = await ResolveAsync(address, errors, cancellationToken);
        return results.Count == 0 && errors.Count > 0 ? throw errors[0] : results;
    }

    /// <summary>Returns the addresses that can be found, and adds the lookups that fail to a list: one name must not hide the others.</summary>
    public async Task<IReadOnlyList<Multiaddr>> ResolveAsync(Multiaddr address, List<IOException> errors, CancellationToken cancellationToken)
    {
        var results = new List<Multiaddr>();
        await ResolveAsync(address, 0, results, errors, cancellationToken);
        return results;
    }

    private static async Task<IReadOnlyList<T>> LookUpAsync<T>(Func<Task<IReadOnlyList<T>>> lookup, List<IOException> errors)
    {
        try
        {
            return await lookup();
        }
        catch (IOException e)
        {
            errors.Add(e);
            return [];
        }
    }

    private async Task ResolveAsync(Multiaddr address, int depth, List<Multiaddr> results, List<IOException> errors, CancellationToken cancellationToken)
    {
        if (results.Count >= MaxResults) return;
        int at = 0;
        while (at < address.Components.Count && !IsName(address.Components[at].Protocol)) at++;
        if (at == address.Components.Count)
        {
            results.Add(address);
            return;
        }
        if (depth >= MaxDepth) return;
        var name = address.Components[at];
        if (name.Protocol == AddressProtocol.DnsAddr)
        {
            // What follows the name selects among the records.
            var suffix = Multiaddr.Join(address.Components.Skip(at + 1));
            var prefix = Multiaddr.Join(address.Components.Take(at));
            foreach (string text in await LookUpAsync(() => dns.ResolveTextAsync("_dnsaddr." + name.Value, cancellationToken), errors))
            {
                if (!text.StartsWith(DnsAddrPrefix, StringComparison.Ordinal) || !Multiaddr.TryParse(text[DnsAddrPrefix.Length..], out var record, out _)) continue;
                if (!record.EndsWith(suffix)) continue;
                await ResolveAsync(prefix.Encapsulate(record), depth + 1, results, errors, cancellationToken);
            }
            return;
        }
        foreach (var ip in await LookUpAsync(() => dns.ResolveAddressesAsync(name.Value, cancellationToken), errors))
        {
            bool v4 = ip.AddressFamily == AddressFamily.InterNetwork;
            if (name.Protocol == AddressProtocol.Dns4 && !v4 || name.Protocol == AddressProtocol.Dns6 && v4) continue;
            var resolved = Multiaddr.Join([.. address.Components.Take(at), .. Multiaddr.FromIp(ip).Components, .. address.Components.Skip(at + 1)]);
            await ResolveAsync(resolved, depth + 1, results, errors, cancellationToken);
        }
    }

    public static bool HasName(Multiaddr address) => address.Components.Any(c => IsName(c.Protocol));

    private static bool IsName(AddressProtocol protocol) =>
        protocol == AddressProtocol.Dns || protocol == AddressProtocol.Dns4 || protocol == AddressProtocol.Dns6 || protocol == AddressProtocol.DnsAddr;
}
