namespace Libp2p.Tests;

public sealed class IdentifyRetryTests
{
    [Fact]
    public async Task A_peer_that_was_too_busy_to_identify_itself_is_asked_again()
    {
        await using var host = await TestHosts.StartAsync();
        await using var busy = await TestHosts.StartAsync(static options => options with { Identify = false });
        var requests = 0;
        busy.Handle("/ipfs/id/1.0.0", async (stream, cancellationToken) =>
        {
            if (Interlocked.Increment(ref requests) == 1)
                await Task.Delay(Timeout.Infinite, cancellationToken);

            // A frame with only the agent version, which is field 6.
            await stream.Output.WriteAsync((byte[])[6, 0x32, 4, .. "busy"u8], cancellationToken);
            await stream.Output.CompleteAsync();
        });
        var observer = new IdentifiedObserver();
        using var observing = host.Observe(observer);

        await host.DialAsync(busy.Address(), TestHosts.Deadline());
        await observer.Identified.Task.WaitAsync(TestHosts.Deadline());

        Assert.Equal("busy", host.Peerstore.Versions(busy.Id).Agent);
    }

    private sealed class IdentifiedObserver : IHostObserver
    {
        public TaskCompletionSource Identified { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void OnIdentified(PeerConnection connection) => Identified.TrySetResult();
    }
}
