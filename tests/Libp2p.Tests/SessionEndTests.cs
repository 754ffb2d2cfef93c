using Libp2p.Muxing;
using Libp2p.Transport;
using Xunit;

namespace Libp2p.Tests;

/// <summary>The end of a session, and what happens at the same time.</summary>
public sealed class SessionEndTests
{
    private static readonly YamuxOptions Quiet = new() { KeepAlive = false };

    private static byte[] Header(YamuxType type, YamuxFlags flags, uint id, uint length)
    {
        var bytes = new byte[YamuxHeader.Size];
        new YamuxHeader(type, flags, id, length).Write(bytes);
        return bytes;
    }

    [Fact]
    public async Task Opening_a_stream_on_a_closed_session_always_fails()
    {
        using var wire = new ScriptedStream();
        var session = new YamuxSession(wire, client: true, Quiet, UnlimitedMemory.Instance, TimeProvider.System);
        session.Start();
        session.Abort(new ConnectionClosedException("The test ends it."));
        for (int i = 0; i < 600; i++)
            await Assert.ThrowsAsync<ConnectionClosedException>(async () => await session.OpenAsync(hold: false, TestHosts.Deadline()));
    }

    [Fact]
    public async Task All_callers_waiting_for_a_stream_fail_with_the_session()
    {
        using var wire = new ScriptedStream();
        var session = new YamuxSession(wire, client: true, Quiet, UnlimitedMemory.Instance, TimeProvider.System);
        session.Start();
        // The remote side acknowledges none of them.
        var opened = Enumerable.Range(0, 1000).Select(_ => session.OpenAsync(hold: false, TestHosts.Deadline()).AsTask()).ToArray();
        session.Abort(new ConnectionClosedException("The test ends it."));
        foreach (var waiting in opened.Where(task => !task.IsCompletedSuccessfully)) await Assert.ThrowsAsync<ConnectionClosedException>(() => waiting);
        Assert.InRange(opened.Count(task => task.IsCompletedSuccessfully), 1, 256);
    }

    [Fact]
    public async Task A_stream_opened_while_the_session_closes_releases_its_memory()
    {
        using var wire = new ReceiveDuringCloseStream(Header(YamuxType.WindowUpdate, YamuxFlags.Syn, 2, 0));
        var memory = new CountingMemoryManager();
        var session = new YamuxSession(wire, client: true, Quiet, memory, TimeProvider.System);
        session.Start();
        await wire.Waiting.WaitAsync(TestHosts.Deadline());
        session.Abort(new ConnectionClosedException("The test ends it."));
        var stream = await session.AcceptAsync(TestHosts.Deadline());
        Assert.True(stream is null or { IsAlive: false });
        Assert.Equal(0, memory.Held);
        Assert.Equal(0, session.StreamCount);
    }

    [Fact]
    public async Task A_lost_stream_belongs_to_an_ended_session()
    {
        using var wire = new ScriptedStream();
        var memory = new CountingMemoryManager();
        var session = new YamuxSession(wire, client: true, Quiet, memory, TimeProvider.System);
        session.Start();
        var stream = await session.OpenAsync(hold: false, TestHosts.Deadline());
        (bool IsAlive, bool HasEnded) then = default;
        memory.Released = () => then = (stream.IsAlive, session.HasEnded);
        session.Abort(new ConnectionClosedException("The test ends it."));
        Assert.Equal((false, true), then);
    }

    [Fact]
    public async Task Frames_that_are_held_back_for_company_let_others_through_when_they_are_many()
    {
        using var wire = new ScriptedStream();
        var output = new YamuxSendQueue(wire, TimeProvider.System, _ => { });
        var pump = output.RunAsync();
        var ping = new YamuxHeader(YamuxType.Ping, YamuxFlags.Syn, 0, 1);
        for (int i = 0; i < 6000; i++) output.Append(ping, hold: true);
        var data = new byte[64 * 1024 - YamuxHeader.Size];
        Assert.Equal(data.Length, output.TryAppend(1, data));
        await output.DrainAsync().WaitAsync(TestHosts.Deadline());
        Assert.Equal(6000 * YamuxHeader.Size + YamuxHeader.Size + data.Length, wire.Written.Length);
        output.Close();
        await pump.WaitAsync(TestHosts.Deadline());
    }

    [Theory]
    [InlineData(100, 16 << 20)]
    [InlineData(1, 512 << 10)]
    public async Task Only_a_few_windows_to_a_distant_peer_open_in_one_step_and_all_are_released(int roundTrip, uint expected)
    {
        using var wire = new ScriptedStream();
        var (memory, time) = (new CountingMemoryManager(), new FakeTimeProvider());
        var session = new YamuxSession(wire, client: true, new() { TargetBytesPerSecond = 160 << 20 }, memory, time);
        session.Start();
        time.Advance(TimeSpan.FromMilliseconds(roundTrip));
        wire.Feed(Header(YamuxType.Ping, YamuxFlags.Ack, 0, 0));
        var streams = new List<YamuxStream>();
        for (int i = 0; i < 9; i++) streams.Add(await ReceiveAsync());
        Assert.Equal([.. Enumerable.Repeat(expected, 8), 512u << 10], streams.Select(stream => stream.ReservedWindow));

        streams.ForEach(stream => stream.Reset(StreamErrorCode.None));
        Assert.Equal(0, memory.Held);
        Assert.Equal(expected, (await ReceiveAsync()).ReservedWindow);
        session.Abort(new ConnectionClosedException("The test ends it."));

        async Task<YamuxStream> ReceiveAsync()
        {
            var (stream, data) = (await session.OpenAsync(hold: false, TestHosts.Deadline()), new byte[128 << 10]);
            wire.Feed([.. Header(YamuxType.Data, YamuxFlags.Ack, stream.Id, (uint)data.Length), .. data]);
            await stream.Input.AsStream().ReadExactlyAsync(data, TestHosts.Deadline());
            return stream;
        }
    }

    private sealed class CountingMemoryManager : IMemoryManager
    {
        private long _held;

        public long Held => Volatile.Read(ref _held);

        public bool TryReserve(long bytes)
        {
            Interlocked.Add(ref _held, bytes);
            return true;
        }

        /// <summary>Called with each release.</summary>
        public Action? Released { get; set; }

        public void Release(long bytes)
        {
            Interlocked.Add(ref _held, -bytes);
            Released?.Invoke();
        }
    }

    /// <summary>A line on which a frame arrives while it is closed; the closing ends when the frame has been acted on.</summary>
    private sealed class ReceiveDuringCloseStream(byte[] frame) : AsyncStreamDecorator(Null)
    {
        private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _closing = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly ManualResetEventSlim _taken = new();
        private bool _sent;

        public Task Waiting => _waiting.Task;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_sent)
            {
                _taken.Set();
                return 0;
            }
            _waiting.TrySetResult();
            await _closing.Task;
            _sent = true;
            frame.CopyTo(buffer);
            return frame.Length;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;

        protected override void Dispose(bool disposing)
        {
            _closing.TrySetResult();
            if (disposing) Assert.True(_taken.Wait(TimeSpan.FromSeconds(60)));
            base.Dispose(disposing);
        }
    }
}
