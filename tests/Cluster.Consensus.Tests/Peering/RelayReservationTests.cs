using Libp2p;
using Libp2p.Relay;
using Libp2p.Transport;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Reservations at relays. All clients seem to come from one address.</summary>
public sealed class RelayReservationTests : IAsyncLifetime
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(50)).Token;
    private readonly List<Libp2pHost> _hosts = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await Task.WhenAll(_hosts.Select(host => host.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_reservation_protects_its_connection_at_both_ends()
    {
        var relay = await StartRelayAsync();
        var client = await StartClientAsync(relay);
        await UsesAsync(client, relay);
        Assert.True(relay.Unprotect(client.Id, "another tag"));
        Assert.True(client.Unprotect(relay.Id, "another tag"));
    }

    [Fact]
    public async Task A_relay_refuses_too_many_of_one_address_and_is_replaced()
    {
        var full = await StartRelayAsync();
        var second = await StartRelayAsync();
        var third = await StartRelayAsync();
        await UsesAsync(await StartClientAsync(full), full);
        var client = await StartClientAsync(full, second, third);
        await UsesAsync(client, second, third);
        Assert.False(full.Unprotect(client.Id, "another tag"));
    }

    [Fact]
    public async Task A_lost_relay_is_replaced_by_one_that_is_connected()
    {
        var first = await StartRelayAsync();
        var second = await StartRelayAsync();
        var third = await StartRelayAsync();
        var client = await StartClientAsync(first, second);
        await UsesAsync(client, first, second);
        await ConnectAsync(client, third);
        await first.DisconnectAsync(client.Id);
        await UsesAsync(client, second, third);
        Assert.False(client.Unprotect(first.Id, "another tag"));
    }

    [Fact]
    public async Task A_peer_that_is_no_longer_reached_asks_for_a_relay_again()
    {
        var relay = await StartRelayAsync();
        var client = await StartAsync(new()
        {
            Key = PrivateKey.GenerateEd25519(),
            Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")],
            Transports = [new PublicTransport(), new TcpTransport()],
            Relay = true,
        });
        var visitor = await StartAsync(new() { Key = PrivateKey.GenerateEd25519() });
        await ConnectAsync(visitor, client);
        await Eventually.HoldsAsync(() => client.Reachability.IsPublic);
        await ConnectAsync(client, relay);
        Assert.Equal(0, client.Reachability.DesiredReservations);

        await visitor.DisconnectAsync(client.Id);

        await UsesAsync(client, relay);
    }

    // A host has no signal for a change of its own addresses.
    private static Task UsesAsync(Libp2pHost client, params Libp2pHost[] relays) => Eventually.HoldsAsync(
        () => relays.All(relay => client.AnnouncedAddresses().Any(address => $"{address}".Contains($"{relay.Id}/p2p-circuit"))));

    private async Task<Libp2pHost> StartRelayAsync()
    {
        var host = await StartAsync(new()
        {
            Key = PrivateKey.GenerateEd25519(),
            Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")],
            Transports = [new PublicTransport()],
        });
        _ = new RelayService(host, new RelayOptions { MaxReservationsPerIp = 1 });
        return host;
    }

    private async Task<Libp2pHost> StartClientAsync(params Libp2pHost[] relays)
    {
        var client = await StartAsync(new() { Key = PrivateKey.GenerateEd25519(), Relay = true });
        foreach (var relay in relays)
            await ConnectAsync(client, relay);
        return client;
    }

    private async Task ConnectAsync(Libp2pHost client, Libp2pHost relay) =>
        await (await client.DialAsync(relay.ListenAddresses[0].WithPeer(relay.Id), _limit)).Identified.WaitAsync(_limit);

    private async Task<Libp2pHost> StartAsync(Libp2p.HostOptions options)
    {
        _hosts.Add(new Libp2pHost(options));
        await _hosts[^1].StartAsync(_limit);
        return _hosts[^1];
    }
}
