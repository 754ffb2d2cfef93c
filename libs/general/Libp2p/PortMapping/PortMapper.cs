using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Libp2p.Hosting;

namespace Libp2p.PortMapping;

/// <summary>
/// Has the router of a private network forward the ports that a host listens on, by NAT-PMP or UPnP, and announces the public addresses. Does nothing for a
/// host that listens on loopback alone.
/// </summary>
internal sealed class PortMapper : IAsyncDisposable
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>Between attempts: a router may be replaced, and a laptop moves.</summary>
    private static readonly TimeSpan Retry = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan FarewellTimeout = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time;
    private readonly HostLog _log;
    private readonly Action<IReadOnlyList<Multiaddr>> _announce;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public PortMapper(IReadOnlyList<Multiaddr> listening, TimeProvider time, HostLog log, Action<IReadOnlyList<Multiaddr>> announce)
    {
        _time = time;
        _log = log;
        _announce = announce;
        IPEndPoint[] ends = [.. listening.Select(a => a.TryGetTcpEndPoint(out var end) ? end : null).OfType<IPEndPoint>()
            .Where(end => end.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(end.Address))];
        _running = ends.Length == 0 ? Task.CompletedTask : Task.Run(() => RunAsync(ends));
    }

    /// <summary>The routers of private networks, with this machine's address there.</summary>
    internal static IReadOnlyList<(IPAddress Local, IPAddress Gateway)> Routers()
    {
        var found = new List<(IPAddress, IPAddress)>();
        foreach (var network in NetworkInterface.GetAllNetworkInterfaces().Where(n => n.OperationalStatus == OperationalStatus.Up))
        {
            var properties = network.GetIPProperties();
            var gateway = properties.GatewayAddresses.Select(g => g.Address).FirstOrDefault(a => a.AddressFamily == AddressFamily.InterNetwork && !a.Equals(IPAddress.Any));
            var local = properties.UnicastAddresses.Select(u => u.Address).FirstOrDefault(a => a.AddressFamily == AddressFamily.InterNetwork);
            if (gateway is not null && local is not null && Multiaddr.FromIp(local).IsPrivate && Multiaddr.FromIp(gateway).IsPrivate) found.Add((local, gateway));
        }
        return found;
    }

    private async Task RunAsync(IPEndPoint[] ends)
    {
        var mapped = new List<(IPortMappingClient Client, int Port)>();
        try
        {
            while (true)
            {
                mapped.Clear();
                var (addresses, wait) = await MapAsync(ends, mapped);
                _announce(addresses);
                await Task.Delay(wait, _time, _stopping.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The host stops.
        }
        catch (Exception e) when (e is NetworkInformationException or SocketException)
        {
            _log.PortMappingFailed(e.Message);
        }
        using var farewell = new CancellationTokenSource(FarewellTimeout, _time);
        foreach (var (client, port) in mapped)
        {
            try
            {
                await client.UnmapAsync(port, farewell.Token);
            }
            catch (OperationCanceledException)
            {
                // The mapping expires.
            }
        }
    }

    private async Task<(IReadOnlyList<Multiaddr> Addresses, TimeSpan Wait)> MapAsync(IPEndPoint[] ends, List<(IPortMappingClient Client, int Port)> mapped)
    {
        var addresses = new List<Multiaddr>();
        var wait = Retry;
        foreach (var (local, gateway) in Routers())
        {
            IPortMappingClient[] clients = [new NatPmpClient(gateway, _time), new UpnpClient(local, gateway, _time)];
            foreach (int port in ends.Where(end => end.Address.Equals(IPAddress.Any) || end.Address.Equals(local)).Select(end => end.Port).Distinct())
            {
                foreach (var client in clients)
                {
                    if (await client.MapAsync(port, Lifetime, _stopping.Token) is not { } map) continue;
                    mapped.Add((client, port));
                    addresses.Add(Multiaddr.FromEndPoint(map.External));
                    _log.PortMapped(port, map.External, client.Name);
                    // Renewed at half of the time, as the RFC has it.
                    if (map.Lifetime / 2 < wait) wait = map.Lifetime / 2;
                    break;
                }
            }
        }
        return (addresses, wait > TimeSpan.FromSeconds(10) ? wait : TimeSpan.FromSeconds(10));
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
    }
}
