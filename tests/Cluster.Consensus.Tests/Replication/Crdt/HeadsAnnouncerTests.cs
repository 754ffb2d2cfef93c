using Cluster.Consensus.CrdtReplication;
using Crdt;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class HeadsAnnouncerTests : IDisposable
{
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly List<IReadOnlyList<BlockId>> _broadcasts = [];
    private readonly List<BlockId> _announced = [];
    private readonly HeadsAnnouncer _announcer;

    public HeadsAnnouncerTests() => _announcer = new(message => _broadcasts.Add(HeadsBroadcast.Parse(message.Span)), _timeProvider);

    public void Dispose() => _announcer.Dispose();

    [Fact]
    public void A_commit_outside_of_a_series_is_announced_at_once()
    {
        for (var commits = 1; commits <= 100; commits++)
        {
            Announce(heads: 1);
            Assert.Equal(commits, _broadcasts.Count);
            _timeProvider.Advance(3 * SeriesPacer.Pause);
        }
    }

    [Fact]
    public void A_rapid_series_costs_one_broadcast_a_pause_and_names_every_node_in_order()
    {
        for (var commit = 0; commit < SeriesPacer.MinSeries + 100; commit++)
        {
            Announce(heads: 1);
            _timeProvider.Advance(SeriesPacer.Pause / 10);
        }

        Assert.Equal(SeriesPacer.MinSeries + 11, _broadcasts.Count);
        Assert.Equal(_announced, _broadcasts.SelectMany(static heads => heads));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(HeadsBroadcast.MaxHeads)]
    public void Joining_never_makes_a_broadcast_that_receivers_reject(int heads)
    {
        for (var commit = 0; commit < SeriesPacer.MinSeries + 50; commit++)
            Announce(commit > SeriesPacer.MinSeries && commit % 5 == 0 ? heads : 99);
        _timeProvider.Advance(SeriesPacer.Pause);

        Assert.All(_broadcasts, broadcast => Assert.InRange(broadcast.Count, 1, Math.Max(heads, 256)));
        Assert.Equal(_announced, _broadcasts.SelectMany(static broadcast => broadcast));
    }

    private void Announce(int heads)
    {
        BlockId[] nodes = [.. Enumerable.Range(_announced.Count, heads).Select(static i => BlockId.FromBlock(BitConverter.GetBytes(i)))];
        _announced.AddRange(nodes);
        _announcer.Announce(HeadsBroadcast.Encode(nodes));
    }
}
