namespace Libp2p.Tests;

public sealed class SimultaneousDialTests
{
    [Fact]
    public async Task A_connection_stays_open_if_its_attempt_ends_just_after_the_host_has_added_it()
    {
        await using var dialling = await TestHosts.StartAsync();
        await using var listening = await TestHosts.StartAsync();
        listening.HandleEcho();
        using var attempt = new CancellationTokenSource();
        using var observing = dialling.Observe(new CancellingObserver(attempt));

        Assert.True(await dialling.PunchAsync(listening.Id, listening.ListenAddresses, client: true, dial: null, attempt.Token));

        var connection = Assert.Single(dialling.ConnectionsTo(listening.Id));
        await using var stream = await connection.NewStreamAsync("/echo/1.0.0", TestHosts.Deadline());
        await stream.Output.WriteAsync(TestHosts.Pattern(8));
        await stream.CloseWriteAsync();
        Assert.Equal(TestHosts.Pattern(8), await stream.Input.ReadAllAsync(TestHosts.Deadline()));
    }

    private sealed class CancellingObserver(CancellationTokenSource attempt) : IHostObserver
    {
        public void OnConnected(PeerConnection connection) => attempt.Cancel();
    }
}
