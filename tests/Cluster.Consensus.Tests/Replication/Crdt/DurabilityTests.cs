using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Replication;
using Cluster.Model.Configuration;
using Cluster.Pinset.Transfer;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class DurabilityTests : IAsyncLifetime
{
    private readonly InMemoryCrdtNetwork _network = new();
    private readonly List<CrdtTestPeer> _peers = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in _peers)
            await peer.DisposeAsync();
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public async Task Acknowledged_writes_survive_a_crash_that_loses_others(int seed)
    {
        var random = new Random(seed);
        var (a, b) = (Add(1), Add(2));
        var expected = new HashSet<int>();
        for (var round = 0; round < 3; round++)
        {
            for (var i = 0; i < 20; i++)
            {
                var key = random.Next(30);
                if (expected.Contains(key) && random.Next(3) == 0)
                {
                    await a.UnpinAsync(key);
                    expected.Remove(key);
                }
                else
                {
                    await a.PinAsync(key, $"{seed} {round} {i}");
                    expected.Add(key);
                }
            }

            // From here on nothing is awaited: these operations may be lost, but no earlier ones. The peer is disconnected, because announced
            // operations are durable.
            _network.Leave(a.Id);
            var durable = a.LogBytes();
            var late = Enumerable.Range(100, 50).Select(i => a.PinAsync(i, new string('x', 200))).ToArray();
            await b.PinAsync(1000 + round);
            await a.CrashAsync(length => durable + random.NextInt64(Math.Max(1, length - durable)));
            await Task.WhenAll(late);

            Assert.Equal(expected.Order(), Enumerable.Range(0, 30).Where(key => a.State.Contains(TestPeer.Cid(key))));
            Assert.Equal(a.ExportOfTheSet(), a.Export());
            a.Join();
            await CrdtTestPeer.ConvergeAsync(a, b);
            Assert.All(Enumerable.Range(0, round + 1), past => Assert.True(a.State.Contains(TestPeer.Cid(1000 + past))));
        }
    }

    [Fact]
    public async Task An_import_replaces_all_and_others_merge_it()
    {
        var a = Add(1);
        await a.PinAsync(1);
        Assert.Equal(2UL, await ImportAsync(a, Lines(CrdtTestPeer.Pin(2, "two"), CrdtTestPeer.Pin(3, "three"))));
        Assert.False(a.State.Contains(TestPeer.Cid(1)));
        await a.PinAsync(4);
        var b = Add(2);
        await CrdtTestPeer.ConvergeAsync(a, b);
        Assert.Equal(3UL, b.State.Totals.Count);
    }

    [Fact]
    public async Task A_bad_import_changes_nothing_and_writes_go_on()
    {
        var a = Add(1);
        await a.PinAsync(1);
        var (before, heads) = (a.Export(), a.Heads);
        var error = await Assert.ThrowsAsync<ClusterException>(() => ImportAsync(a, new MemoryStream("{\"cid\":\"x\"}"u8.ToArray())));
        Assert.StartsWith("error importing state: ", error.Message, StringComparison.Ordinal);
        Assert.Equal(before, a.Export());
        Assert.Equal(heads, a.Heads);
        await a.PinAsync(2);
        Assert.Equal(a.ExportOfTheSet(), a.Export());
    }

    [Fact]
    public async Task An_import_fails_when_the_store_is_closed()
    {
        var a = Add(1);
        using var input = new ClosingStream(Lines(CrdtTestPeer.Pin(1)), a.Database.Dispose);
        await Assert.ThrowsAsync<ClusterException>(() => ImportAsync(a, input).WaitAsync(TimeSpan.FromSeconds(60)));
    }

    [Fact]
    public async Task Writes_during_an_import_go_with_the_old_state_and_the_new_one_is_whole()
    {
        var a = Add(1);
        var pins = Enumerable.Range(0, 3000).Select(i => CrdtTestPeer.Pin(i, new string('n', 500))).ToArray();
        var importing = Task.Run(() => ImportAsync(a, Lines(pins)));
        for (var i = 5000; !importing.IsCompleted; i++)
            await a.PinAsync(i);
        Assert.Equal(3000UL, await importing);
        await a.PinAsync(9999);
        Assert.Equal(a.ExportOfTheSet(), a.Export());
        Assert.All(pins, pin => Assert.True(a.State.Contains(pin.Cid)));
        await a.CrashAsync();
        Assert.Equal(a.ExportOfTheSet(), a.Export());
        Assert.True(a.State.Contains(TestPeer.Cid(9999)));
    }

    [Fact]
    public async Task Cleaning_empties_the_set_also_after_the_shutdown()
    {
        var a = Add(1);
        await a.PinAsync(1);
        await a.Consensus.CleanAsync(CancellationToken.None);
        Assert.Empty(a.Heads);
        Assert.True(a.Consensus.CurrentHeads().IsEmpty);
        await a.PinAsync(2);
        Assert.Equal(1UL, a.State.Totals.Count);

        await a.Consensus.ShutdownAsync(CancellationToken.None);
        await a.Consensus.CleanAsync(CancellationToken.None);
        await a.RestartAsync();
        Assert.Equal(0UL, a.State.Totals.Count);
        Assert.Empty(a.Heads);
    }

    [Fact]
    public async Task Shutdown_writes_accepted_operations_and_rejects_new_ones()
    {
        var a = Add(1);
        var accepted = Enumerable.Range(0, 200).Select(i => a.PinAsync(i)).ToArray();
        await a.Consensus.ShutdownAsync(CancellationToken.None);
        await Task.WhenAll(accepted);
        Assert.Equal(200UL, a.State.Totals.Count);
        Assert.Equal(ClusterErrorKind.Unavailable, (await Assert.ThrowsAsync<ClusterException>(() => a.PinAsync(300))).Kind);
    }

    [Fact]
    public async Task Pins_that_were_written_without_a_DAG_are_taken_over_into_one()
    {
        var a = Add(1);
        await a.StopAsync();
        using (var database = Storage.Database.Open(a.Database.Path, new Storage.DatabaseOptions { Format = Cluster.Pinset.PinStore.Format }))
        await using (var single = new SinglePeerConsensus(a.Id, Cluster.Pinset.PinStore.Open(database)))
            await single.CommitAsync([.. Enumerable.Range(0, 100).Select(i => StateOperation.Put(CrdtTestPeer.Pin(i)))], CancellationToken.None);
        await a.RestartAsync();
        Assert.Equal(100UL, a.State.Totals.Count);
        var b = Add(2);
        await CrdtTestPeer.ConvergeAsync(a, b);
        Assert.Equal(100UL, b.State.Totals.Count);
    }

    [Fact]
    public async Task With_batching_a_lone_pin_does_not_wait_for_others()
    {
        Assert.True(Model.GoDuration.TryParse("1h", out var age, out _));
        var log = new CapturingLogger();
        var a = Add(1, new CrdtOptions { Batching = new BatchingSettings(1000, age, 50_000) }, log);
        await a.PinAsync(1);
        await a.PinAsync(2);
        Assert.Equal(2UL, a.State.Totals.Count);

        // The reason of a commit is logged after the response.
        await a.Consensus.ShutdownAsync(CancellationToken.None);
        Assert.Equal(2, log.Lines.Count(static line => line == "batch commit (max age): 1 items"));
        Assert.Equal("shutting down. Pin could not be batched", (await Assert.ThrowsAsync<ClusterException>(() => a.PinAsync(7))).Message);
    }

    [Fact]
    public async Task Members_are_those_with_a_valid_ping_and_cannot_be_removed()
    {
        var (a, b) = (Add(5), Add(6, new CrdtOptions { PeersetMetric = "freespace" }));
        var expire = Model.GoTime.Now(TimeProvider.System).UnixNanoseconds + 60_000_000_000;
        Model.Metric[] metrics = [.. new[] { (9, "ping", expire), (3, "ping", expire), (4, "ping", 1), (2, "freespace", expire) }.Select(
            m => new Model.Metric { Name = m.Item2, Peer = TestPeer.Id(m.Item1), Valid = true, Expire = m.Item3 })];
        a.Metrics.Reset(metrics);
        b.Metrics.Reset(metrics);
        Assert.Equal([TestPeer.Id(3), TestPeer.Id(5), TestPeer.Id(9)], await a.Consensus.PeersAsync(CancellationToken.None));
        Assert.Equal([TestPeer.Id(2), TestPeer.Id(6)], await b.Consensus.PeersAsync(CancellationToken.None));
        await a.Consensus.AddPeerAsync(TestPeer.Id(7), CancellationToken.None);
        Assert.Equal(
            "crdt consensus component cannot remove peers",
            (await Assert.ThrowsAsync<ClusterException>(() => a.Consensus.RemovePeerAsync(TestPeer.Id(3), CancellationToken.None))).Message);
    }

    private static MemoryStream Lines(params Model.Pin[] pins)
    {
        var buffer = new System.Buffers.ArrayBufferWriter<byte>();
        foreach (var pin in pins)
            Model.ApiJsonWriter.Write(buffer, pin);
        return new MemoryStream(buffer.WrittenSpan.ToArray());
    }

    private static Task<ulong> ImportAsync(CrdtTestPeer peer, Stream input) =>
        peer.Consensus.ImportAsync(input, new StateImportOptions(), CancellationToken.None);

    private CrdtTestPeer Add(int number, CrdtOptions? settings = null, CapturingLogger? log = null)
    {
        var peer = new CrdtTestPeer(number, _network, settings, log);
        _peers.Add(peer);
        return peer;
    }

    /// <summary>Does something at the end of what it reads.</summary>
    private sealed class ClosingStream(MemoryStream inner, Action atEnd) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await inner.ReadAsync(buffer, cancellationToken);
            if (read == 0)
                atEnd();
            return read;
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
