using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Libp2p.Bitswap;
using Libp2p.Simulation;
using Xunit;

namespace Libp2p.Tests;

/// <summary>Places and connections that must not be left behind.</summary>
[Collection("Simulation")]
public sealed class ShutdownTests
{
    [Fact]
    public async Task A_host_that_stops_at_any_moment_of_a_dial_leaves_no_connection()
    {
        await using var other = await TestHosts.StartAsync(o => o with { Security = SecurityProtocols.Noise });
        for (int call = 1; ; call++)
        {
            var time = new CallbackTimeProvider();
            var host = await TestHosts.StartAsync(o => o with { Security = SecurityProtocols.Noise, Listen = [], Identify = false, Time = time });
            time.At(call, () => Assert.True(host.DisposeAsync().AsTask().Wait(TimeSpan.FromSeconds(60))));
            try
            {
                await host.DialAsync(other.Address(), TestHosts.Deadline());
            }
            catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
            {
                // The call came too late.
            }
            bool done = time.Stop();
            if (!done) await host.DisposeAsync();
            await Eventually.HoldsAsync(() => host.Connections.Count == 0, $"a connection is left after a stop at call {call}");
            if (done) continue;
            Assert.InRange(call, 2, 100);
            break;
        }
        await Eventually.HoldsAsync(() => other.Connections.Count == 0, "a connection is left at the other host");
    }

    [Fact]
    public async Task A_stream_gives_its_place_back_however_it_is_closed()
    {
        // Without identify, whose streams would be counted too.
        await using var a = await TestHosts.StartAsync(o => o with { Identify = false });
        await using var b = await TestHosts.StartAsync(o => o with { Identify = false });
        b.HandleEcho();
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.Handle("/hold/1.0.0", (_, _) => release.Task);
        var connection = await a.DialAsync(b.Address(), TestHosts.Deadline());
        a.Peerstore.SetProtocols(b.Id, b.Protocols);
        (await connection.NewStreamAsync("/echo/1.0.0", TestHosts.Deadline())).AsStream().Dispose();
        Assert.Equal(0, connection.StreamCount);
        await (await connection.NewStreamAsync("/echo/1.0.0", TestHosts.Deadline())).AsStream().DisposeAsync();
        Assert.Equal(0, connection.StreamCount);
        var torn = await connection.NewStreamAsync("/hold/1.0.0", TestHosts.Deadline());
        torn.Output.Write(TestHosts.Pattern((int)YamuxOptions.InitialWindow + 1000));
        var left = torn.Output.FlushAsync(CancellationToken.None).AsTask();
        await torn.DisposeAsync();
        Assert.Equal(0, connection.StreamCount);
        await Assert.ThrowsAsync<StreamResetException>(() => left);
        release.SetResult();
        await Eventually.HoldsAsync(() => b.ConnectionsTo(a.Id)[0].StreamCount == 0, "a stream is left at the other host");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_handler_that_leaves_a_write_behind_has_its_stream_reset(bool buffered)
    {
        await using var a = await TestHosts.StartAsync();
        await using var b = await TestHosts.StartAsync();
        Task? left = null;
        var agreed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.Handle("/careless/1.0.0", async (stream, token) =>
        {
            // A reset could overtake the response to the proposal.
            await agreed.Task.WaitAsync(token);
            var data = TestHosts.Pattern((int)YamuxOptions.InitialWindow + 1000);
            if (buffered) stream.Output.Write(data);
            left = buffered
                ? stream.Output.FlushAsync(CancellationToken.None).AsTask()
                : stream.Output.WriteAsync(data, CancellationToken.None).AsTask();
        });
        var connection = await a.DialAsync(b.Address(), TestHosts.Deadline());
        await using var stream = await connection.NewStreamAsync("/careless/1.0.0", TestHosts.Deadline());
        agreed.SetResult();
        // Nothing is read, so that the write cannot end before the handler does.
        await Eventually.HoldsAsync(() => stream.Aborted.IsCancellationRequested, "the stream is not reset");
        await Assert.ThrowsAsync<StreamResetException>(() => left!);
        await Eventually.HoldsAsync(() => b.ConnectionsTo(a.Id)[0].StreamCount == 0, "the stream is still counted");
    }

    [Fact]
    public async Task Wants_for_a_peer_that_goes_while_they_are_sent_hold_no_stream()
    {
        // A stream of the other host's own would be counted, and noted, too.
        await using var b = await TestHosts.StartAsync(o => o with { Identify = false });
        b.HandleEcho(BitswapProtocols.All[0]);
        var time = new CallbackTimeProvider();
        await using var a = await TestHosts.StartAsync(o => o with { Identify = false, Time = time });
        var connection = await a.DialAsync(b.Address(), TestHosts.Deadline());
        var sender = new PeerMessageQueue(b.Id, a, new BitswapOptions(), new BitswapLog(new CapturingLogger()));
        Assert.True(sender.Enqueue(new WantlistEntry(Ipld.CidPrefix.V1.Sum(Ipld.Multicodec.Raw, [1]), 1)));
        // The stream notes when it was opened: just then the peer goes.
        time.At(1, sender.Stop);
        await sender.RunAsync(TestHosts.Deadline());
        Assert.True(time.IsDone);
        Assert.Equal(0, connection.StreamCount);
    }

    [Fact]
    public void An_address_that_comes_while_the_peerstore_is_swept_stays()
    {
        var time = new CallbackTimeProvider();
        var store = new Peerstore(time);
        var peer = PrivateKey.GenerateEd25519().PeerId;
        store.SetVersions(peer, "agent", "protocol");
        time.At(1, () => store.Sweep(_ => false));
        store.AddAddresses(peer, [Multiaddr.Parse("/ip4/1.2.3.4/tcp/1")], TimeSpan.FromHours(1));
        Assert.True(time.IsDone);
        Assert.Single(store.Addresses(peer));
    }

    [Fact]
    public async Task A_dial_with_a_better_address_does_not_join_a_failing_one()
    {
        var time = new VirtualTime();
        await using var a = await TestHosts.StartAsync(o => o with { Time = time });
        await using var b = await TestHosts.StartAsync();
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var dead = a.DialAsync(b.Id, [Multiaddr.FromEndPoint((IPEndPoint)silent.LocalEndpoint)], TestHosts.Deadline());
        // The first dial is active when the remote side accepts it.
        using var seen = await silent.AcceptSocketAsync(TestHosts.Deadline());
        var connection = await a.DialAsync(b.Id, [b.ListenAddresses[0]], TestHosts.Deadline());
        Assert.Equal(b.Id, connection.RemotePeer);
        Assert.Equal(DialFailure.TimedOut, (await Assert.ThrowsAsync<DialException>(() => time.PassUntilAsync(dead, TimeSpan.FromSeconds(1)))).Failure);
    }

    [Fact]
    public async Task A_dial_that_was_given_up_waits_quietly_for_a_transport_that_does_not_give_up()
    {
        var inner = new VirtualTime();
        var time = new CountingTimeProvider(inner);
        var transport = new UncancellableTransport();
        await using var host = new Libp2pHost(new HostOptions
        {
            Key = PrivateKey.GenerateEd25519(), Transports = [transport], Time = time, DialTimeout = TimeSpan.FromMilliseconds(100),
        });
        // The second address is due half a second later.
        var dial = host.DialAsync(PrivateKey.GenerateEd25519().PeerId, [Multiaddr.Parse("/ip4/1.2.3.4/tcp/1"), Multiaddr.Parse("/ip4/5.6.7.8/tcp/1")], TestHosts.Deadline());
        await transport.Begun.WaitAsync(TestHosts.Deadline());
        inner.Advance(TimeSpan.FromMilliseconds(100));
        await transport.GivenUp.WaitAsync(TestHosts.Deadline());
        int before = time.Reads;
        await Task.Delay(200);
        Assert.InRange(time.Reads - before, 0, 100);
        transport.Release();
        Assert.Equal(DialFailure.TimedOut, (await Assert.ThrowsAsync<DialException>(() => dial)).Failure);
    }

    /// <summary>A transport that ignores cancellation.</summary>
    private sealed class UncancellableTransport : ITransport
    {
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _givenUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Begun => _begun.Task;

        public Task GivenUp => _givenUp.Task;

        public void Release() => _released.TrySetResult();

        public bool CanDial(Multiaddr address) => true;

        public bool CanListen(Multiaddr address) => false;

        public async Task<RawConnection> DialAsync(Multiaddr address, CancellationToken cancellationToken)
        {
            await using var hears = cancellationToken.Register(() => _givenUp.TrySetResult());
            _begun.TrySetResult();
            await _released.Task;
            throw new OperationCanceledException(cancellationToken);
        }

        public Task<ITransportListener> ListenAsync(Multiaddr address, CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
