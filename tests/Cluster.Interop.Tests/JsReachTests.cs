using Libp2p;
using Libp2p.Tests;
using Libp2p.Tests.Networks;
using Libp2p.Transport;
using Xunit;

namespace Cluster.Interop.Tests;

/// <summary>Ways to reach js-libp2p, and to be reached through it and by it: WebSocket, circuit relay, AutoNAT.</summary>
[Trait("Category", "Slow")]
public sealed class JsReachTests
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromMinutes(4)).Token;

    [Fact]
    public async Task Both_dial_each_other_with_WebSocket()
    {
        await using var js = await JsPeer.StartAsync(NpmInstaller.Helia, null, "reach.mjs");
        var addresses = (await js.AskAsync("addresses")).EnumerateArray().Select(a => Multiaddr.Parse(a.GetString()!)).ToList();
        await using (var dialling = await StartAsync())
        {
            await dialling.DialAsync(addresses.Single(a => a.Has(AddressProtocol.Ws)), _limit);
            await dialling.PingAsync(js.Id, _limit);
        }

        await using var listening = await StartAsync("/ip4/127.0.0.1/tcp/0/ws");
        await js.AskAsync("dial", new { address = listening.ListenAddresses[0].WithPeer(listening.Id).ToString() });
        await js.AskAsync("ping", new { peer = listening.Id.ToString() });
    }

    [Fact]
    public async Task Two_peers_meet_through_a_relay_in_JavaScript()
    {
        await using var js = await JsPeer.StartAsync(NpmInstaller.Helia, null, "reach.mjs");
        await using var hidden = await StartAsync();
        await using var seeker = await StartAsync();
        await hidden.DialAsync(js.Address, _limit);
        await Eventually.HoldsAsync(() => hidden.AnnouncedAddresses().Any(a => a.Has(AddressProtocol.P2pCircuit)));

        var connection = await seeker.DialAsync(js.Address.Encapsulate(Multiaddr.Parse("/p2p-circuit")).WithPeer(hidden.Id), _limit);

        Assert.True(connection.IsRelayed);
        await seeker.PingAsync(hidden.Id, _limit);
    }

    [NetworkFact]
    public async Task Peers_in_JavaScript_are_dialled_back_and_meet_through_our_relay()
    {
        await using var network = await Network.CreateAsync("switch net; for n in 1 2 3; do machine m$n; cable m$n 45.0.0.$n/24 net eth0; done");
        var ours = await network.StartHostAsync("m1", "relay", "autonat");
        var relay = $"/ip4/45.0.0.1/tcp/9096/p2p/{ours.Id}";
        await using var js = await JsPeer.StartAsync(network.CommandOn("m2"), NpmInstaller.Helia, TestHosts.Secret, "reach.mjs", "45.0.0.2");
        Assert.Equal("/ip4/45.0.0.1/tcp/9096", (await js.AskAsync("dial", new { address = relay })).GetString()!.Split("/p2p/")[0]);

        Assert.Equal($"OK {js.Address.WithoutPeer()}", (await js.AskAsync("autonat", new { peer = ours.Id })).GetString());

        await using var hidden = await JsPeer.StartAsync(network.CommandOn("m3"), NpmInstaller.Helia, TestHosts.Secret, "reach.mjs", "45.0.0.3", relay);
        await Eventually.HoldsAsync(async () => (await hidden.AskAsync("addresses")).EnumerateArray()
            .Any(a => a.GetString()!.Contains("/p2p-circuit", StringComparison.Ordinal)));
        await js.AskAsync("dial", new { address = $"{relay}/p2p-circuit/p2p/{hidden.Id}" });
        await js.AskAsync("ping", new { peer = hidden.Id.ToString() });
    }

    private static async Task<Libp2pHost> StartAsync(string listen = "/ip4/127.0.0.1/tcp/0")
    {
        var host = new Libp2pHost(Patience.NewHostOptions() with
        {
            Listen = [Multiaddr.Parse(listen)], Transports = [new TcpTransport(), new WebSocketTransport()], Relay = true,
        });
        await host.StartAsync();
        return host;
    }
}
