using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Metrics;
using Cluster.Model;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class CrdtPeersetTests
{
    [Fact]
    public void The_members_follow_new_and_expired_pings_and_a_clock_that_is_set_back()
    {
        var clock = new FakeTimeProvider();
        var metrics = new MetricCache(clock);
        var peerset = new CrdtPeerset(TestPeer.Id(0), metrics, "ping", clock);
        Assert.Single(peerset.Get());

        var expire = GoTime.FromDateTimeOffset(clock.GetUtcNow().AddSeconds(30)).UnixNanoseconds;
        metrics.Update([new Metric { Name = "ping", Value = "{}", Peer = TestPeer.Id(1), Valid = true, Expire = expire }], []);
        Assert.Equal(2, peerset.Get().Count);
        Assert.Same(peerset.Get(), peerset.Get());

        clock.Advance(TimeSpan.FromSeconds(31));
        Assert.Single(peerset.Get());
        clock.AdjustTime(clock.GetUtcNow().AddSeconds(-10));
        Assert.Equal(2, peerset.Get().Count);
    }
}
