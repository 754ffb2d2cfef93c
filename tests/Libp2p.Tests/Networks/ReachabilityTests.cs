namespace Libp2p.Tests.Networks;

/// <summary>Hosts on machines as people have them: behind routers, with changing addresses.</summary>
[Trait("Category", "Slow")]
public sealed class ReachabilityTests
{
    // Two private networks, a and b, behind routers that forward port 9096; and a machine p in the public network.
    private const string TwoPrivateNetworks =
        """
        switch net; machine p; cable p 45.0.0.10/24 net eth0
        for side in "a 1" "b 2"; do
          set -- $side
          switch lan$1; machine nat$1; machine $1
          cable nat$1 45.0.0.$2/24 net wan; cable nat$1 10.$2.0.1/24 lan$1 lan; cable $1 10.$2.0.2/24 lan$1 eth0
          gateway $1 10.$2.0.1; router nat$1 10.$2.0.2
        done
        """;

    [NetworkFact]
    public async Task Peers_with_mapped_ports_learn_their_public_addresses_and_meet()
    {
        await using var network = await Network.CreateAsync(TwoPrivateNetworks);
        var hosts = await Task.WhenAll(network.StartHostAsync("p", "wan", "autonat"), network.StartHostAsync("a"), network.StartHostAsync("b", "wan"));
        var (p, a, b) = (hosts[0], hosts[1], hosts[2]);
        foreach (var inside in new[] { a, b }) await inside.ExpectAsync($"dial /ip4/45.0.0.10/tcp/9096/p2p/{p.Id}", "/ip4/45.0.0.10/tcp/9096");
        await a.ExpectAsync("announces /ip4/45.0.0.1/tcp/9096", "yes");
        await b.ExpectAsync("announces /ip4/45.0.0.2/tcp/9096", "yes");
        await a.ExpectAsync($"autonat {p.Id}", "Ok /ip4/45.0.0.1/tcp/9096");
        // The public peer serves the DHT since it was reached, and tells where the first one is as soon as it knows.
        await p.ExpectAsync($"learns /ip4/45.0.0.1/tcp/9096/p2p/{a.Id}", "yes");
        await b.ExpectAsync($"routes {p.Id}", "yes");
        await b.ExpectAsync($"dial {a.Id}", "/ip4/45.0.0.1/tcp/9096");
        // What was observed goes with the connections.
        await a.AskAsync($"disconnect {b.Id}");
        await a.AskAsync($"disconnect {p.Id}");
        await a.ExpectAsync("conceals /ip4/45.0.0.1/tcp/9096", "yes");
    }

    [NetworkFact]
    public async Task Peers_behind_closed_routers_meet_through_a_relay_and_then_directly()
    {
        await using var network = await Network.CreateAsync(TwoPrivateNetworks.Replace("router nat$1 10.$2.0.2", "router nat$1", StringComparison.Ordinal));
        // A host has five seconds to learn its public address, and cannot punch a hole without it.
        const string Patient = "patient=3";
        var hosts = await Task.WhenAll(
            network.StartHostAsync("p", "relay", Patient), network.StartHostAsync("a", "key=1", Patient), network.StartHostAsync("b", Patient));
        var (p, before, b) = (hosts[0], hosts[1], hosts[2]);
        string relay = $"/ip4/45.0.0.10/tcp/9096/p2p/{p.Id}";
        foreach (var inside in new[] { before, b }) await inside.ExpectAsync($"dial {relay}", "/ip4/45.0.0.10/tcp/9096");
        // After a restart the connection from the listen port is not possible for a minute.
        await before.DisposeAsync();
        var a = await network.StartHostAsync("a", "key=1", Patient);
        await a.ExpectAsync($"dial {relay}", "/ip4/45.0.0.10/tcp/9096");
        // Routers remember dials that failed.
        await Task.WhenAll(a.AskAsync($"dial /ip4/45.0.0.2/tcp/9096/p2p/{b.Id}"), b.AskAsync($"dial /ip4/45.0.0.1/tcp/9096/p2p/{a.Id}"));
        await a.ExpectAsync($"announces {relay}/p2p-circuit", "yes");
        await b.ExpectAsync("announces /ip4/45.0.0.2/tcp/9096", "yes");
        string dialled = await b.AskAsync($"dial {relay}/p2p-circuit/p2p/{a.Id}");
        Assert.True(
            (await b.AskAsync($"connected {a.Id}")).StartsWith("/ip4/45.0.0.1/tcp/", StringComparison.Ordinal),
            $"{dialled}\na: {await a.ReadLogAsync()}\nb: {await b.ReadLogAsync()}\nrelay: {await p.ReadLogAsync()}");
        await a.ExpectAsync("punched initiator", "yes");
        await b.ExpectAsync("punched receiver", "yes");
        // Others still need the relay to reach them.
        foreach (var inside in new[] { a, b }) await inside.ExpectAsync("public", "no");
        await p.ExpectAsync("public", "yes");
    }

    [NetworkFact]
    public Task A_router_forwards_the_port_on_request_by_NAT_PMP() => ForwardAsync("natpmp=45.0.0.1");

    [NetworkFact]
    public Task A_router_forwards_the_port_on_request_by_UPnP() => ForwardAsync("upnp=10.1.0.1,45.0.0.1");

    private static async Task ForwardAsync(string router)
    {
        await using var network = await Network.CreateAsync(
            """
            switch net; machine p; cable p 45.0.0.10/24 net eth0
            switch lan; machine nat; machine a
            cable nat 45.0.0.1/24 net wan; cable nat 10.1.0.1/24 lan lan; cable a 10.1.0.2/24 lan eth0
            gateway a 10.1.0.1; router nat
            """);
        await network.StartHostAsync("nat", router);

        // A router has only seconds to respond, and the next attempt follows ten minutes later.
        var a = await network.StartHostAsync("a", "map", "patient=10");
        var p = await network.StartHostAsync("p");
        await a.ExpectAsync("announces /ip4/45.0.0.1/tcp/9096", "yes");
        await p.ExpectAsync($"dial /ip4/45.0.0.1/tcp/9096/p2p/{a.Id}", "/ip4/45.0.0.1/tcp/9096");
    }

    [NetworkFact]
    public async Task A_peer_that_listens_on_loopback_alone_sends_nothing_to_the_network()
    {
        await using var network = await Network.CreateAsync(
            """
            switch lan; machine a; cable a 10.1.0.2/24 lan eth0; gateway a 10.1.0.1
            ip netns exec ${p}a nft 'add table inet t; add chain inet t out { type filter hook output priority 0; }; add rule inet t out oifname eth0 meta l4proto { tcp, udp } counter'
            """);
        string[] everything = ["mdns", "map", "wan", "relay", "autonat"];
        var hosts = await Task.WhenAll(
            network.StartHostAsync("a", ["listen=/ip4/127.0.0.1/tcp/9001", .. everything]), network.StartHostAsync("a", ["listen=/ip4/127.0.0.1/tcp/9002", .. everything]));
        // They find each other by mDNS on loopback.
        Assert.StartsWith("/ip4/127.0.0.1/", await hosts[0].AskAsync($"connected {hosts[1].Id}"), StringComparison.Ordinal);
        Assert.Contains("counter packets 0 bytes 0", await SentAsync(), StringComparison.Ordinal);

        // The same on all interfaces is counted.
        await using var open = await network.StartHostAsync("a", everything);
        await Eventually.HoldsAsync(async () => !(await SentAsync()).Contains("counter packets 0 bytes 0", StringComparison.Ordinal));

        Task<string> SentAsync() => network.ChangeAsync("ip netns exec ${p}a nft list chain inet t out");
    }

    [NetworkFact]
    public async Task Peers_on_two_interfaces_are_discovered()
    {
        await using var network = await Network.CreateAsync(
            """
            switch lan1; switch lan2; machine both; machine m1; machine m2
            for n in 1 2; do cable both 10.0.$n.1/24 lan$n eth$n; cable m$n 10.0.$n.2/24 lan$n eth0; done
            """);
        var hosts = await Task.WhenAll(network.StartHostAsync("both", "mdns"), network.StartHostAsync("m1", "mdns"), network.StartHostAsync("m2", "mdns"));
        foreach (var other in hosts[1..]) Assert.StartsWith("/ip4/10.0.", await hosts[0].AskAsync($"connected {other.Id}"), StringComparison.Ordinal);
    }

    [NetworkFact]
    public async Task A_peer_that_comes_back_with_another_address_is_found()
    {
        await using var network = await Network.CreateAsync(
            """
            switch net
            for n in 1 2 3; do machine m$n; cable m$n 10.0.0.$n/24 net eth0; done
            """);
        var moving = await network.StartHostAsync("m1", "dht", "key=1");
        var hosts = await Task.WhenAll(network.StartHostAsync("m2", "dht"), network.StartHostAsync("m3", "dht"));
        var (between, seeker) = (hosts[0], hosts[1]);
        foreach (var other in hosts) await other.ExpectAsync($"dial /ip4/10.0.0.1/tcp/9096/p2p/{moving.Id}", "/ip4/10.0.0.1/tcp/9096");
        await seeker.ExpectAsync($"dial /ip4/10.0.0.2/tcp/9096/p2p/{between.Id}", "/ip4/10.0.0.2/tcp/9096");
        await moving.DisposeAsync();
        await seeker.ExpectAsync($"apart {moving.Id}", "yes");
        await network.ChangeAsync("ip -n ${p}m1 addr add 10.0.0.9/24 dev eth0; ip -n ${p}m1 addr del 10.0.0.1/24 dev eth0; ip -n ${p}m1 addr replace 10.0.0.9/24 dev eth0");
        var back = await network.StartHostAsync("m1", "dht", "key=1");
        await back.ExpectAsync($"dial /ip4/10.0.0.2/tcp/9096/p2p/{between.Id}", "/ip4/10.0.0.2/tcp/9096");
        await between.ExpectAsync($"learns /ip4/10.0.0.9/tcp/9096/p2p/{back.Id}", "yes");
        await seeker.ExpectAsync($"dial {back.Id}", "/ip4/10.0.0.9/tcp/9096");
        Assert.Equal("/ip4/10.0.0.9/tcp/9096", await seeker.AskAsync($"knows {back.Id}"));
    }
}
