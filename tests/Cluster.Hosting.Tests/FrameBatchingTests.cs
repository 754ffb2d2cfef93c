using System.Net.Sockets;
using Cluster.Hosting.Clients;
using static Cluster.Hosting.Clients.FrameBatchingStream;

namespace Cluster.Hosting.Tests;

public sealed class FrameBatchingTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly FakeTimeProvider _time = new();
    private readonly FrameBatchingStream _sender;
    private readonly NetworkStream _receiver;

    public FrameBatchingTests()
    {
        var address = new UnixDomainSocketEndPoint($"\0frames-{Guid.NewGuid():N}");
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(address);
        listener.Listen();
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(address);
        (_sender, _receiver) = (new(socket, _time), new(listener.Accept(), ownsSocket: true));
    }

    public void Dispose()
    {
        _sender.Dispose();
        _receiver.Dispose();
    }

    [Fact]
    public async Task Full_frames_wait_for_the_end_of_their_message_and_a_short_one_never_waits()
    {
        await _sender.WriteAsync(new byte[10]);
        await _sender.WriteAsync(new byte[FrameBytes]);
        await _sender.WriteAsync(new byte[FrameBytes]);
        Assert.Equal(10, _receiver.Socket.Available);
        await _sender.WriteAsync(new byte[10]);
        Assert.Equal(20 + (2 * FrameBytes), _receiver.Socket.Available);
    }

    [Fact]
    public async Task A_full_frame_that_nothing_follows_is_sent_after_a_moment()
    {
        for (var message = 0; message < 3; message++)
        {
            await _sender.WriteAsync(new byte[FrameBytes]);
            Assert.Equal(0, _receiver.Socket.Available);
            _time.Advance(MaxDelay);
            await _receiver.ReadExactlyAsync(new byte[FrameBytes]).AsTask().WaitAsync(Limit);
        }
    }

    [Fact]
    public async Task The_connection_ends_if_held_frames_cannot_be_sent()
    {
        var reading = _sender.ReadAsync(new byte[1]).AsTask();
        await _sender.WriteAsync(new byte[FrameBytes]);
        _sender.Socket.Shutdown(SocketShutdown.Send);
        _time.Advance(MaxDelay);
        await Assert.ThrowsAsync<IOException>(() => reading.WaitAsync(Limit));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Writes_of_any_size_arrive_in_their_order(int seed)
    {
        var random = new Random(seed);
        var (sent, received) = (new byte[8 << 20], new byte[8 << 20]);
        random.NextBytes(sent);
        var reading = _receiver.ReadExactlyAsync(received).AsTask();
        for (var rest = sent.AsMemory(); !rest.IsEmpty;)
        {
            var size = random.Next(12) switch { 0 => random.Next(2 * MaxBatchBytes), 1 => random.Next(10) * FrameBytes, _ => FrameBytes };
            size = Math.Min(size, rest.Length);
            await _sender.WriteAsync(rest[..size]);
            rest = rest[size..];
            _time.Advance(MaxDelay / 10);
        }

        _time.Advance(MaxDelay);
        await reading.WaitAsync(Limit);
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }
}
