namespace Crdt.Tests;

/// <summary>A replica writes while it has the newest nodes of another one, but not yet those that connect them to its heads.</summary>
public sealed class CatchingUpTests
{
    private readonly Replica _ahead = new();
    private readonly Replica _behind = new();
    private readonly BlockId[] _gap;

    public CatchingUpTests()
    {
        _behind.Receive(_ahead, _ahead.Put("/first", 0));
        _gap = [_ahead.Put("/other", 1), _ahead.Put("/other", 2), _ahead.Put("/other", 3)];
        _behind.Receive(_ahead, _ahead.Put("/key", 9));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_replaces_the_value_that_its_replica_shows(bool hasRestarted)
    {
        if (hasRestarted)
            _behind.Restart();
        Assert.Equal([9], _behind.Get("/key"));

        var write = _behind.Put("/key", 5);
        Assert.Equal([5], _behind.Get("/key"));

        foreach (var id in _gap.Reverse())
            _behind.Receive(_ahead, id);
        _ahead.Receive(_behind, write);
        Assert.Empty(_behind.Core.Missing);
        Assert.Equal(_ahead.Core.Heads, _behind.Core.Heads);
        Assert.Equal([5], _behind.Get("/key"));
        Assert.Equal([5], _ahead.Get("/key"));
    }

    [Fact]
    public void A_write_replaces_that_value_also_if_the_older_nodes_never_arrive()
    {
        _behind.Core.BlockUnavailable(_behind.Store, _gap[^1]);

        _behind.Put("/key", 5);

        Assert.Equal([5], _behind.Get("/key"));
    }

    [Fact]
    public void A_write_of_another_key_has_the_height_that_the_original_would_give_it()
    {
        var write = _behind.Put("/new", 5);

        Assert.Equal(2UL, _behind.Core.Heads[write]);
    }

    private sealed class Replica
    {
        public Replica() => Core = MerkleCrdt.Open(Store);

        public MemoryStore Store { get; } = new();

        public MerkleCrdt Core { get; private set; }

        public void Restart() => Core = MerkleCrdt.Open(Store);

        public byte[]? Get(string key) => MerkleCrdt.Get(Store, key);

        public BlockId Put(string key, byte value)
        {
            var builder = new DeltaBuilder();
            builder.Put(key, new[] { value });
            return Core.Commit(Store, builder, new CrdtOutput());
        }

        public void Receive(Replica sender, BlockId id)
        {
            Assert.True(MerkleCrdt.TryGetBlock(sender.Store, id, out var bytes));
            Core.HeadsReceived(Store, [id], new CrdtOutput());
            Core.BlockArrived(Store, id, bytes, new CrdtOutput());
        }
    }
}
