using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Metrics;
using Cluster.Model;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class CrdtPeersetTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly ShiftedTimeProvider _stepped;
    private readonly MetricCache _metrics;
    private readonly CrdtPeerset _peerset;

    public CrdtPeersetTests()
    {
        _stepped = new(_clock);
        _metrics = new(_stepped);
        _peerset = new(TestPeer.Id(0), _metrics, "ping", _stepped);
    }

    [Fact]
    public void The_members_follow_new_and_expired_pings()
    {
        Assert.Single(_peerset.Get());
        Ping(1);
        Assert.Equal(2, _peerset.Get().Count);
        Assert.Same(_peerset.Get(), _peerset.Get());
        _clock.Advance(TimeSpan.FromSeconds(31));
        Assert.Single(_peerset.Get());
    }

    [Fact]
    public void A_dead_peer_leaves_on_time_although_the_clock_is_set_back()
    {
        Ping(1);
        _stepped.Shift = TimeSpan.FromHours(-3);
        _clock.Advance(TimeSpan.FromSeconds(15));
        Ping(0);
        Assert.Equal(2, _peerset.Get().Count);
        _clock.Advance(TimeSpan.FromSeconds(16));
        Assert.Single(_peerset.Get());
    }

    private void Ping(int peer)
    {
        var expire = GoTime.FromDateTimeOffset(_stepped.GetUtcNow().AddSeconds(30)).UnixNanoseconds;
        _metrics.Update([new Metric { Name = "ping", Value = "{}", Peer = TestPeer.Id(peer), Valid = true, Expire = expire }], []);
    }
}
