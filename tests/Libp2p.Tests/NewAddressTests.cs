using System.Net;
using System.Net.Sockets;
using Libp2p.Pubsub;

namespace Libp2p.Tests;

/// <summary>A host behind a router loses its connection and dials again, while its partner still takes the old one for open.</summary>
[Trait("Category", "Slow")]
public sealed class NewAddressTests
{
    private const string Topic = "pings";

    [Fact]
    public async Task Streams_and_gossip_use_the_new_connection_at_once_and_the_dead_one_ends()
    {
        var limit = TestHosts.Deadline(120);
        await using Libp2pHost partner = await TestHosts.StartAsync(), home = await TestHosts.StartAsync();
        await using Gossipsub partnerGossip = new(partner), homeGossip = new(home);
        using PubsubSubscription atPartner = partnerGossip.Subscribe(Topic), atHome = homeGossip.Subscribe(Topic);
        home.HandleEcho();
        using var router = new TcpListener(IPAddress.Loopback, 0);
        router.Start();
        var dialling = home.DialAsync(router.Server.Address().WithPeer(partner.Id), limit);
        using TcpClient inside = await router.AcceptTcpClientAsync(limit), outside = new();
        Assert.True(partner.ListenAddresses[0].TryGetTcpEndPoint(out var target));
        await outside.ConnectAsync(target, limit);
        var forwarding = Task.WhenAll(
            inside.GetStream().CopyToAsync(outside.GetStream(), limit), outside.GetStream().CopyToAsync(inside.GetStream(), limit));
        var lost = await dialling;
        await Eventually.HoldsAsync(() => partnerGossip.PeersOf(Topic).Count == 1 && homeGossip.PeersOf(Topic).Count == 1);
        var dead = partner.FindConnection(home.Id)!;

        inside.Close();
        await lost.Closed.WaitAsync(limit);
        await Eventually.HoldsAsync(() => homeGossip.PeersOf(Topic).Count == 0);

        // Bytes that were still on their way would count as a sign of life on the old connection.
        await Eventually.HoldsAsync(() => dead.Liveness.Silence > TimeSpan.FromSeconds(2));
        await home.DialAsync(partner.Address(), limit);
        await Eventually.HoldsAsync(() => partner.FindConnection(home.Id) != dead);

        await using var stream = await partner.NewStreamAsync(home.Id, "/echo/1.0.0", limit);
        Assert.NotSame(dead, stream.Connection);
        await Eventually.HoldsAsync(() => homeGossip.Publish(Topic, "alive"u8.ToArray()) == 1);
        await atPartner.Messages.ReadAsync(limit);
        Assert.Contains("newer connection", (await dead.Closed.WaitAsync(limit)).Message, StringComparison.Ordinal);
        await forwarding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}
