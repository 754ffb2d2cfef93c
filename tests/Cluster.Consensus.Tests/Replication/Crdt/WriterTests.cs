using System.Threading.Channels;
using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class WriterTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crdt-writer-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_durable_write_succeeds_when_fetching_missing_blocks_fails()
    {
        using var database = Open("state");
        var store = PinStore.Open(database);
        var log = new CapturingLogger();
        var inbox = new CrdtInputQueue(static () => { });
        var writer = new CrdtWriter(store, inbox, log) { MissingNodes = new(database, TimeProvider.System) };
        var network = new InMemoryCrdtNetwork().Of(TestPeer.Id(1));
        await using var fetcher = new BlockFetcher(network, Unreadable(), TimeProvider.System, log, static _ => { });
        writer.Connect(new CrdtNetworking(network, fetcher));
        inbox.Add(new CrdtInput.HeadsReceived(TestPeer.Id(2), HeadsBroadcast.Encode([BlockId.FromBlock("missing"u8)])));

        var pin = CrdtTestPeer.Pin(1);
        writer.Write([new CommitRequest([StateOperation.Put(pin)], [PinProtobuf.ToBytes(pin)])]);

        Assert.True(store.Contains(pin.Cid));
        Assert.Contains(log.Lines, line => line.StartsWith("could not request missing blocks: ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_invalid_block_does_not_delay_other_inputs_under_constant_load()
    {
        using var database = Open("state");
        var store = PinStore.Open(database);
        var log = new CapturingLogger();
        var inbox = new CrdtInputQueue(static () => { });
        var writer = new CrdtWriter(store, inbox, log) { MissingNodes = new(database, TimeProvider.System) };
        var network = new RecordingCrdtNetwork();
        await using var fetcher = new BlockFetcher(network, new CrdtStoreReader(store), new FakeTimeProvider(), log, static _ => { });
        writer.Connect(new CrdtNetworking(network, fetcher));
        var (bad, good) = (BlockId.FromBlock("bad"u8), BlockId.FromBlock("good"u8));
        inbox.Add(new CrdtInput.HeadsReceived(TestPeer.Id(2), HeadsBroadcast.Encode([bad])));
        writer.Write([]);
        Assert.Equal(bad.ToCid(), await network.NextAsync());

        // A node, but another one than that of this name: no fetcher lets it through, so it fails the write that it is a part of.
        inbox.Add(new CrdtInput.BlockReceived(bad, new DagNode { Links = [], Delta = new Delta { Priority = 1 } }.Encode(), null));
        inbox.Add(new CrdtInput.HeadsReceived(TestPeer.Id(2), HeadsBroadcast.Encode([good])));
        for (var i = 0; i < 4; i++)
        {
            var pin = CrdtTestPeer.Pin(i);
            writer.Write([new CommitRequest([StateOperation.Put(pin)], [PinProtobuf.ToBytes(pin)])]);
            Assert.True(store.Contains(pin.Cid));
        }

        Assert.Equal(good.ToCid(), await network.NextAsync());
        Assert.Single(log.Lines, line => line.StartsWith("could not write to the CRDT store: ", StringComparison.Ordinal));
    }

    /// <summary>Records requests and has no blocks.</summary>
    private sealed class RecordingCrdtNetwork : ICrdtNetwork
    {
        private readonly Channel<Cid> _asked = Channel.CreateUnbounded<Cid>();

        public Task<Cid> NextAsync() => _asked.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60));

        public void Announce(ReadOnlyMemory<byte> message)
        {
        }

        public IAncestorReader? ReadAncestors(IReadOnlyCollection<BlockId> blocks, PeerId? announcedBy) => null;

        public async Task<ReadOnlyMemory<byte>> FetchAsync(Cid block, PeerId? announcedBy, CancellationToken cancellationToken)
        {
            _asked.Writer.TryWrite(block);
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return default;
        }
    }

    private CrdtStoreReader Unreadable()
    {
        var database = Open("other");
        var store = PinStore.Open(database);
        database.Dispose();
        return new CrdtStoreReader(store);
    }

    private Database Open(string name) => Database.Open(Path.Combine(_folder, name), new DatabaseOptions { Format = PinStore.Format });
}
