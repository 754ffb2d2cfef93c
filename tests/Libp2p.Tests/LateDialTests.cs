using System.Net;
using System.Net.Sockets;

namespace Libp2p.Tests;

public sealed class LateDialTests
{
    [Fact]
    public async Task A_link_that_is_too_slow_for_the_timeout_of_a_dial_connects_in_the_background()
    {
        var limit = TestHosts.Deadline();
        await using var far = await TestHosts.StartAsync();
        await using var hasty = await TestHosts.StartAsync(
            static options => options with { DialTimeout = TimeSpan.FromMilliseconds(200), LateDialTimeout = TimeSpan.FromMinutes(1) });
        using var router = new TcpListener(IPAddress.Loopback, 0);
        router.Start();

        var failure = await Assert.ThrowsAsync<DialException>(() => hasty.DialAsync(far.Id, [router.Server.Address()], limit));
        Assert.Equal(DialFailure.TimedOut, failure.Failure);

        Assert.True(far.ListenAddresses[0].TryGetTcpEndPoint(out var target));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(limit);
        var forwarding = ForwardAsync(router, target, stop.Token);

        await Eventually.HoldsAsync(() => hasty.IsConnected(far.Id));
        await hasty.PingAsync(far.Id, limit);
        await stop.CancelAsync();
        await forwarding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    /// <summary>Passes on the connections that have waited at a router, until it is cancelled.</summary>
    private static async Task ForwardAsync(TcpListener router, IPEndPoint target, CancellationToken cancellationToken)
    {
        using TcpClient inside = await router.AcceptTcpClientAsync(cancellationToken), outside = new();
        await outside.ConnectAsync(target, cancellationToken);
        await Task.WhenAll(
            inside.GetStream().CopyToAsync(outside.GetStream(), cancellationToken),
            outside.GetStream().CopyToAsync(inside.GetStream(), cancellationToken),
            ForwardAsync(router, target, cancellationToken));
    }
}
