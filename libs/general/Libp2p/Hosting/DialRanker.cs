using System.Net.Sockets;

namespace Libp2p.Hosting;

/// <summary>Orders a peer's addresses and sets their delays: private and public ones in parallel, IPv6 slightly earlier, relays last.</summary>
internal static class DialRanker
{
    private static readonly TimeSpan PublicDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PrivateDelay = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan RelayDelay = TimeSpan.FromMilliseconds(500);

    public static List<(Multiaddr Address, TimeSpan Delay)> Rank(IEnumerable<Multiaddr> addresses)
    {
        var ranked = new List<(Multiaddr, TimeSpan)>();
        var all = addresses.Distinct().ToList();
        // A direct connection is better than one through a relay.
        ranked.AddRange(all.Where(Relay.CircuitTransport.IsRelayed).Select(a => (a, RelayDelay)));
        foreach (var group in all.Where(a => !Relay.CircuitTransport.IsRelayed(a)).GroupBy(a => a.IsPrivate || a.Ip is null))
        {
            var step = group.Key ? PrivateDelay : PublicDelay;
            var sorted = group.OrderBy(a => a.Ip?.AddressFamily == AddressFamily.InterNetworkV6 ? 0 : 1)
                .ThenBy(a => a.TryGetTcpEndPoint(out var endPoint) ? endPoint.Port : 0).ToList();
            bool mixed = sorted.Any(a => a.Ip?.AddressFamily == AddressFamily.InterNetworkV6);
            int seen = 0;
            foreach (var address in sorted)
            {
                // The first address at once, the first of the other family one step later, the rest another step later.
                bool isFirstV4 = mixed && address.Ip?.AddressFamily == AddressFamily.InterNetwork
                    && !ranked.Any(r => group.Contains(r.Item1) && r.Item1.Ip?.AddressFamily == AddressFamily.InterNetwork);
                ranked.Add((address, seen == 0 ? TimeSpan.Zero : isFirstV4 ? step : step * 2));
                seen++;
            }
        }
        return [.. ranked.OrderBy(r => r.Item2)];
    }
}
