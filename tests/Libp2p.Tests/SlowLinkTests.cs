using System.Net;
using System.Net.Sockets;
using Libp2p.Muxing;
using Libp2p.Simulation;
using Libp2p.Transfers;
using Libp2p.Transport;

namespace Libp2p.Tests;

/// <summary>Streams that share a link with a rate.</summary>
[Collection("Simulation")]
public sealed class SlowLinkTests : IAsyncLifetime
{
    private const string Sink = "/sink/1.0.0";
    private const string Echo = "/echo/1.0.0";
    private const int Rate = 250_000;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly VirtualTime _time = new();
    private readonly InMemoryNetwork _network;
    private readonly long[] _received = new long[16];
    private readonly List<Task> _senders = [];
    private Libp2pHost _sender = null!;
    private Libp2pHost _receiver = null!;
    private PeerConnection _connection = null!;

    public SlowLinkTests() => _network = new(_time);

    public async ValueTask InitializeAsync()
    {
        _sender = await StartAsync();
        _receiver = await StartAsync();
        _receiver.HandleEcho(Echo);
        _receiver.Handle(Sink, CountAsync);
        _connection = await _sender.DialAsync(_receiver.Address());
        await _connection.Identified;
        _network.Conditions = new() { BytesPerSecond = Rate };

        Task<Libp2pHost> StartAsync() =>
            TestHosts.StartAsync(options => options with { Transports = [_network.AddHost()], Time = _time }, "/memory/0");
    }

    public async ValueTask DisposeAsync()
    {
        _connection.Session.Abort(new ConnectionClosedException("The test is over."));
        await Task.WhenAll(_senders).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _time.PassUntilAsync(Task.WhenAll(_sender.DisposeAsync().AsTask(), _receiver.DisposeAsync().AsTask()), Second);
    }

    [Fact]
    public async Task Streams_of_a_class_share_the_link_evenly_and_background_gets_a_fifth()
    {
        for (byte index = 0; index < 6; index++)
            await FloodAsync(index, index < 4 ? TrafficClass.Waiting : TrafficClass.Background);

        await _time.AdvanceAsync(10 * Second, Step);

        Assert.InRange(_received.Sum(), 9 * Rate, 10 * Rate);
        Assert.InRange(_received.Take(4).Min() / (double)_received.Take(4).Max(), 0.8, 1);
        Assert.InRange(_received[4..].Sum() / (double)_received.Sum(), 0.17, 0.23);
    }

    [Theory]
    [InlineData(TrafficClass.Background, 500)]
    [InlineData(TrafficClass.Control, 20_000)]
    public async Task A_control_stream_and_the_start_of_any_stream_overtake_bulk_data(TrafficClass trafficClass, int bytes)
    {
        for (byte index = 0; index < 16; index++)
            await FloodAsync(index, TrafficClass.Waiting);
        await _time.AdvanceAsync(Second, Step);

        var started = _time.GetTimestamp();
        await _time.PassUntilAsync(EchoAsync(trafficClass, bytes), Step);

        // One round of the sixteen streams takes more than a second.
        Assert.InRange(_time.GetElapsedTime(started), TimeSpan.Zero, 0.75 * Second);
    }

    [Fact]
    public async Task A_fast_link_that_becomes_slow_ends_neither_the_connection_nor_a_transfer()
    {
        _network.Conditions = LinkConditions.Perfect;
        await _time.PassUntilAsync(EchoAsync(TrafficClass.Waiting, 200_000, times: 8), Step);
        _network.Conditions = new() { BytesPerSecond = 2000 };
        using var watch = (await FloodAsync(0, TrafficClass.Waiting)).Watch(CancellationToken.None);

        await _time.AdvanceAsync(100 * Second, Second);

        Assert.Equal((true, false), (_connection.IsOpen, watch.HasFailed));
        Assert.InRange(_received[0], 100_000, 200_000);
    }

    [Fact]
    public async Task A_link_that_is_cut_fails_a_transfer_after_about_ten_seconds()
    {
        using var watch = (await FloodAsync(0, TrafficClass.Waiting)).Watch(CancellationToken.None);
        await _time.AdvanceAsync(Second, Step);

        _network.Partition([0]);
        await _time.AdvanceAsync(13 * Second, Second / 2);

        Assert.Equal(TransferVerdict.Silent, watch.Verdict);
    }

    [Fact]
    public async Task A_peer_that_reads_nothing_answers_the_probes()
    {
        _receiver.Handle(Sink, static (stream, _) => Task.Delay(Timeout.Infinite, stream.Aborted));
        using var watch = (await FloodAsync(0, TrafficClass.Waiting)).Watch(CancellationToken.None);

        await _time.AdvanceAsync(40 * Second, Second);

        Assert.Equal(TransferVerdict.Slow, watch.Verdict);
    }

    [Fact]
    public async Task A_peer_that_reads_slowly_shows_its_progress()
    {
        _receiver.Handle(Sink, async (stream, token) =>
        {
            while (await stream.AsStream().ReadAsync(new byte[100], token) > 0)
                await Task.Delay(Second, _time, stream.Aborted);
        });
        using var watch = (await FloodAsync(0, TrafficClass.Waiting)).Watch(CancellationToken.None);

        await _time.AdvanceAsync(40 * Second, Second);

        Assert.Equal(TransferVerdict.Moving, watch.Verdict);
    }

    [Fact]
    public async Task A_flush_that_is_cancelled_while_it_waits_for_its_turn_continues_without_a_gap()
    {
        await FloodAsync(0, TrafficClass.Waiting);
        await using var stream = await _connection.NewStreamAsync(Echo);
        var data = TestHosts.Pattern(200_000);
        var reading = stream.Input.ReadAllAsync();
        System.Buffers.BuffersExtensions.Write(stream.Output, data);
        using var limit = new CancellationTokenSource(Second / 2, _time);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => _time.PassUntilAsync(stream.Output.FlushAsync(limit.Token).AsTask(), Step));
        await _time.PassUntilAsync(Task.WhenAll(stream.CloseWriteAsync().AsTask(), reading), Step);

        Assert.Equal(data, await reading);
    }

    [Fact]
    public async Task A_stream_that_is_reset_while_it_waits_for_its_turn_fails_at_once()
    {
        var stream = await FloodAsync(0, TrafficClass.Waiting);
        await VirtualTime.SettleAsync();

        stream.Reset();

        await Assert.ThrowsAsync<StreamResetException>(() => _senders[0].WaitAsync(TestHosts.Deadline()));
    }

    [Fact]
    public void The_acknowledged_pings_of_a_frozen_process_are_no_sign_of_life()
    {
        var activity = new LinkActivity(() => new LinkCounters(0, Delivered: _time.GetTimestamp(), Backlog: 50), _time);
        var heard = activity.LastHeard;

        for (var second = 0; second < 5; second++)
        {
            _time.Advance(Second);
            activity.Sample();
        }

        Assert.Equal(heard, activity.LastHeard);
    }

    [Fact]
    public async Task The_counters_of_TCP_show_the_backlog_of_a_peer_that_does_not_read()
    {
        using var listener = TestHosts.DeadPort();
        listener.Listen();
        var raw = await new TcpTransport().DialAsync(Multiaddr.FromEndPoint((IPEndPoint)listener.LocalEndPoint!), TestHosts.Deadline());
        await using var stream = raw.Stream;
        using var accepted = await listener.AcceptAsync();
        await accepted.SendAsync(new byte[100], SocketFlags.None);

        var writing = stream.WriteAsync(new byte[32 << 20]).AsTask();

        await Eventually.HoldsAsync(
            () => raw.ReadCounters!() is { Received: 100, Delivered: > 1, Backlog: > 4096 and < 256 << 10 }, "the counters are wrong");
        Assert.False(writing.IsCompleted);
    }

    private async Task EchoAsync(TrafficClass trafficClass, int bytes, int times = 1)
    {
        await using var stream = await _connection.NewStreamAsync(Echo);
        stream.Class = trafficClass;
        for (var round = 0; round < times; round++)
        {
            // The echo stops reading while its own window is full, so both directions must run at once.
            var writing = stream.Output.WriteAsync(new byte[bytes]).AsTask();
            await Task.WhenAll(writing, stream.AsStream().ReadExactlyAsync(new byte[bytes]).AsTask());
        }
    }

    /// <summary>Opens a stream that sends its index without end.</summary>
    private async Task<PeerStream> FloodAsync(byte index, TrafficClass trafficClass)
    {
        await Eventually.HoldsAsync(() => _sender.Peerstore.Protocols(_receiver.Id).Contains(Sink), "the protocol is not known");
        var stream = await _connection.NewStreamAsync(Sink);
        stream.Class = trafficClass;
        _senders.Add(SendAsync());
        return stream;

        async Task SendAsync()
        {
            var data = Enumerable.Repeat(index, 100_000).ToArray();
            while (true)
                await stream.Output.WriteAsync(data);
        }
    }

    private async Task CountAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        while ((await stream.Input.ReadAsync(cancellationToken)).Buffer is { IsEmpty: false } data)
        {
            _received[data.FirstSpan[0]] += data.Length;
            stream.Input.AdvanceTo(data.End);
        }
    }
}
