using System.Collections.Concurrent;
using System.Threading.Channels;
using Cluster.Consensus.CrdtReplication;
using Crdt;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class BlockFetcherTests : IAsyncLifetime
{
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(60));
    private readonly FakeTimeProvider _clock = new();
    private readonly Channel<CrdtInput> _delivered = Channel.CreateUnbounded<CrdtInput>();
    private readonly Blocks _network = new();
    private readonly CrdtTestPeer _peer = new(1, new InMemoryCrdtNetwork());
    private readonly BlockFetcher _fetcher;

    public BlockFetcherTests() =>
        _fetcher = new BlockFetcher(_network, _peer.Set, _clock, NullLogger.Instance, input => Assert.True(_delivered.Writer.TryWrite(input)));

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _fetcher.DisposeAsync();
        await _peer.DisposeAsync();
        _limit.Dispose();
    }

    [Fact]
    public async Task An_unavailable_block_is_abandoned_after_two_minutes()
    {
        var block = BlockId.FromBlock("lost"u8);
        _fetcher.Request([(block, null)]);
        for (var spent = TimeSpan.Zero; spent < BlockFetcher.FetchTimeout; spent += TimeSpan.FromSeconds(10))
        {
            await _network.Refused.WaitAsync(_limit.Token);
            Assert.Equal(0, _delivered.Reader.Count);
            _clock.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(new CrdtInput.BlockUnavailable(block), await DeliveredAsync());
        Assert.Equal(0, _network.Refused.CurrentCount);
    }

    [Fact]
    public async Task Unavailable_blocks_do_not_delay_an_available_one()
    {
        _fetcher.Request([.. Enumerable.Range(0, 500).Select(i => (BlockId.FromBlock(BitConverter.GetBytes(i)), (PeerId?)null))]);
        for (var i = 0; i < BlockFetcher.Workers; i++)
            await _network.Refused.WaitAsync(_limit.Token);
        var (block, bytes) = _network.Add("there"u8.ToArray());
        _fetcher.Request([(block, TestPeer.Id(7))]);
        _clock.Advance(TimeSpan.FromSeconds(10));
        var arrived = Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync());
        Assert.Equal(block, arrived.Block);
        Assert.Equal(bytes, arrived.Bytes.ToArray());
        Assert.Equal(TestPeer.Id(7), _network.Asked[block.ToCid()]);
        Assert.InRange(_network.MostWaiting, 1, BlockFetcher.Workers);
    }

    [Fact]
    public async Task Links_are_fetched_ahead_and_nothing_twice()
    {
        var (last, _) = _network.Add(Node());
        var (middle, _) = _network.Add(Node(last));
        var (first, _) = _network.Add(Node(middle, last));
        _fetcher.Request([(first, TestPeer.Id(7)), (first, TestPeer.Id(8))]);
        var blocks = new List<BlockId>();
        for (var i = 0; i < 3; i++)
            blocks.Add(Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync()).Block);
        Assert.Equal(first, blocks[0]);
        Assert.Equal(new[] { first, middle, last }.Order(), blocks.Order());
        _fetcher.Request([(last, null), (middle, null)]); // not merged yet: they are here
        Assert.Equal(3, _network.Answers);
    }

    [Fact]
    public async Task Other_bytes_than_those_of_the_block_are_refused()
    {
        var block = BlockId.FromBlock("asked"u8);
        _network.Give(block, "given"u8.ToArray());
        _fetcher.Request([(block, null)]);
        Assert.Equal(new CrdtInput.BlockUnavailable(block), await DeliveredAsync());
    }

    [Fact]
    public async Task Ancestors_are_read_no_faster_than_they_are_merged()
    {
        const int told = 20;
        var chain = ChainOf(BlockFetcher.MinChainLength + told, size: 1 << 20);
        Give(chain.Take(BlockFetcher.MinChainLength));
        _network.Teller = new FakeAncestorReader();
        foreach (var (_, bytes) in chain.Skip(BlockFetcher.MinChainLength))
            _network.Teller.Say(bytes);
        _network.Teller.End();
        _fetcher.Request([(chain[0].Block, TestPeer.Id(7))]);

        // Nothing is merged before the fetcher has all that it may have.
        var arrived = new List<CrdtInput.BlockReceived>();
        while (arrived.Sum(a => a.Size) <= BlockFetcher.MaxUnmergedBytes)
            arrived.Add(Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync()));
        Assert.Equal(arrived.Count - BlockFetcher.MinChainLength, _network.Teller.Asked);
        for (var i = 0; i < chain.Count; i++)
        {
            if (i == arrived.Count)
                arrived.Add(Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync()));
            Assert.Equal(chain[i].Block, arrived[i].Block);
            _fetcher.OnDone(arrived[i].Block, arrived[i].Size);
        }

        Assert.Equal(BlockFetcher.MinChainLength, _network.Answers);
    }

    [Fact]
    public async Task A_block_in_an_ancestor_stream_is_delivered_once_although_requested_elsewhere()
    {
        var chain = ChainOf(BlockFetcher.MinChainLength + 3);
        var late = chain[BlockFetcher.MinChainLength + 1];
        _fetcher.Request([(late.Block, TestPeer.Id(8))]);
        await _network.Refused.WaitAsync(_limit.Token);
        Give(chain.Take(BlockFetcher.MinChainLength));
        _network.Teller = new FakeAncestorReader();
        foreach (var (_, bytes) in chain.Skip(BlockFetcher.MinChainLength))
            _network.Teller.Say(bytes);
        _fetcher.Request([(chain[0].Block, TestPeer.Id(7))]);
        foreach (var (block, _) in chain)
            Assert.Equal(block, Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync()).Block);

        // A second copy is not delivered again: the next delivery is another block.
        _network.Give(late.Block, late.Bytes);
        await _network.Answered.WaitAsync(_limit.Token);
        var (other, _) = _network.Add(Node());
        _fetcher.Request([(other, null)]);
        Assert.Equal(other, Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync()).Block);
    }

    [Fact]
    public async Task An_expected_block_that_does_not_arrive_is_fetched()
    {
        var chain = ChainOf(BlockFetcher.MinChainLength + 3);
        Give(chain);
        _network.Teller = new FakeAncestorReader();
        _network.Teller.Say(chain[BlockFetcher.MinChainLength].Bytes);
        _network.Teller.End();
        _fetcher.Request([(chain[0].Block, TestPeer.Id(7))]);
        foreach (var (block, _) in chain)
            Assert.Equal(block, Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync()).Block);
        Assert.Equal(chain.Count - 1, _network.Answers);
        Assert.True(_network.Teller.IsAvoided);
    }

    [Fact]
    public async Task An_expected_block_can_be_requested_again_after_clearing()
    {
        var chain = ChainOf(BlockFetcher.MinChainLength + 2);
        Give(chain);
        var teller = _network.Teller = new FakeAncestorReader();
        teller.Say(chain[BlockFetcher.MinChainLength].Bytes);
        _fetcher.Request([(chain[0].Block, TestPeer.Id(7))]);
        for (var i = 0; i <= BlockFetcher.MinChainLength; i++)
            Assert.Equal(chain[i].Block, Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync()).Block);
        _network.Teller = null;
        _fetcher.Clear();
        await teller.Ended;
        Assert.False(teller.IsAvoided);
        _fetcher.Request([(chain[^1].Block, null)]);
        Assert.Equal(chain[^1].Block, Assert.IsType<CrdtInput.BlockReceived>(await DeliveredAsync()).Block);
    }

    private void Give(IEnumerable<(BlockId Block, byte[] Bytes)> blocks)
    {
        foreach (var (block, bytes) in blocks)
            _network.Give(block, bytes);
    }

    /// <summary>Nodes from the highest to the lowest, each with a link to the next.</summary>
    private static List<(BlockId Block, byte[] Bytes)> ChainOf(int length, int size = 0)
    {
        var chain = new List<(BlockId Block, byte[] Bytes)>();
        for (var i = 1; i <= length; i++)
        {
            var delta = new Delta { Elements = [new DeltaElement("/key", new byte[size])], Priority = (ulong)i };
            var bytes = new DagNode { Links = i == 1 ? [] : [chain[^1].Block], Delta = delta }.Encode();
            chain.Add((BlockId.FromBlock(bytes), bytes));
        }

        chain.Reverse();
        return chain;
    }

    private async Task<CrdtInput> DeliveredAsync() => await _delivered.Reader.ReadAsync(_limit.Token);

    private static byte[] Node(params BlockId[] links) =>
        new DagNode { Links = links, Delta = new Delta { Priority = (ulong)links.Length + 1 } }.Encode();

    /// <summary>A peer with prepared ancestors.</summary>
    private sealed class FakeAncestorReader : IAncestorReader
    {
        private readonly Channel<byte[]> _words = Channel.CreateUnbounded<byte[]>();
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _asked;

        public PeerId Peer { get; } = Tests.TestPeer.Id(9);

        public int Asked => Volatile.Read(ref _asked);

        public bool IsAvoided { get; private set; }

        public Task Ended => _ended.Task;

        public void Say(byte[] block) => Assert.True(_words.Writer.TryWrite(block));

        public void End() => _words.Writer.Complete();

        public async ValueTask<ReadOnlyMemory<byte>?> NextAsync(CancellationToken cancellationToken)
        {
            if (!await _words.Reader.WaitToReadAsync(cancellationToken))
                return null;
            Interlocked.Increment(ref _asked);
            return await _words.Reader.ReadAsync(cancellationToken);
        }

        public void MarkFailed() => IsAvoided = true;

        public ValueTask DisposeAsync()
        {
            _ended.TrySetResult();
            return default;
        }
    }

    /// <summary>Returns known blocks immediately; other requests wait.</summary>
    private sealed class Blocks : ICrdtNetwork
    {
        private readonly ConcurrentDictionary<Cid, byte[]> _blocks = new();
        private readonly ConcurrentDictionary<Cid, TaskCompletionSource> _wanted = new();
        private int _waiting;
        private int _answers;

        /// <summary>The source of ancestors; none by default.</summary>
        public FakeAncestorReader? Teller { get; set; }

        public ConcurrentDictionary<Cid, PeerId?> Asked { get; } = new();

        /// <summary>Released for each request that starts to wait.</summary>
        public SemaphoreSlim Refused { get; } = new(0);

        /// <summary>Counts those that wait no longer.</summary>
        public SemaphoreSlim Answered { get; } = new(0);

        public int MostWaiting { get; private set; }

        public int Answers => Volatile.Read(ref _answers);

        public (BlockId Block, byte[] Bytes) Add(byte[] bytes)
        {
            var block = BlockId.FromBlock(bytes);
            Give(block, bytes);
            return (block, bytes);
        }

        public void Give(BlockId block, byte[] bytes)
        {
            _blocks[block.ToCid()] = bytes;
            if (_wanted.TryGetValue(block.ToCid(), out var wanted))
                wanted.TrySetResult();
        }

        public void Announce(ReadOnlyMemory<byte> message)
        {
        }

        public IAncestorReader? ReadAncestors(IReadOnlyCollection<BlockId> blocks, PeerId? announcedBy) =>
            Teller is { IsAvoided: false } teller ? teller : null;

        public async Task<ReadOnlyMemory<byte>> FetchAsync(Cid block, PeerId? announcedBy, CancellationToken cancellationToken)
        {
            Asked[block] = announcedBy;
            var wanted = _wanted.GetOrAdd(block, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            if (!_blocks.ContainsKey(block))
            {
                MostWaiting = Math.Max(MostWaiting, Interlocked.Increment(ref _waiting));
                Refused.Release();
                try
                {
                    await wanted.Task.WaitAsync(cancellationToken);
                }
                finally
                {
                    Interlocked.Decrement(ref _waiting);
                    Answered.Release();
                }
            }

            Interlocked.Increment(ref _answers);
            return _blocks[block];
        }
    }
}
