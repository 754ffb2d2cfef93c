using Cluster.Monitor.Metrics;
using Cluster.Testing;
using Xunit;
using static Cluster.Monitor.Tests.TestMetrics;

namespace Cluster.Monitor.Tests;

public sealed class MetricHubTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PeerMonitor _hub;

    public MetricHubTests() => _hub = new PeerMonitor(_time);

    [Fact]
    public void A_subscriber_gets_valid_then_new_then_expired_metrics()
    {
        _hub.Receive([Metric(1, "ping", _time, TimeSpan.FromSeconds(30))]);
        using var watch = _hub.WatchLatest();
        Assert.Equal([Peer(1)], Next(watch).Metrics.Select(metric => metric.Peer));
        _hub.Receive([Metric(2, "ping", _time, TimeSpan.FromSeconds(60))]);
        Assert.Equal([Peer(2)], Next(watch).Metrics.Select(metric => metric.Peer));
        Assert.Equal(30, _hub.Expire().NextLook!.Value.TotalSeconds, 0.01);
        _time.Advance(TimeSpan.FromSeconds(31));
        _hub.Expire();
        Assert.Equal([Peer(1)], Next(watch).Expired.Select(metric => metric.Peer));
        Assert.Equal([Peer(2)], _hub.Latest("ping").Select(metric => metric.Peer));
    }

    [Theory]
    [InlineData(6, true)]
    [InlineData(8, false)]
    public void The_alerts_about_a_silent_peer_end_after_a_week(int days, bool goOn)
    {
        _hub.Receive([Metric(1, "ping", _time, TimeSpan.FromSeconds(30))]);
        _time.Advance(TimeSpan.FromDays(days));

        Assert.Single(_hub.Check());
        Assert.Equal(goOn, Enumerable.Range(0, 300).Sum(_ => _hub.Check().Count) > 0);
    }

    [Fact]
    public void A_renewed_metric_does_not_run_out_at_its_old_time()
    {
        using var watch = _hub.WatchLatest();
        for (var renewal = 0; renewal < 10; renewal++)
        {
            _hub.Receive([Metric(1, "ping", _time, TimeSpan.FromSeconds(30))]);
            _time.Advance(TimeSpan.FromSeconds(20));
            _hub.Expire();
        }
        var changes = Drain(watch);
        Assert.All(changes, change => Assert.Empty(change.Expired));
    }

    [Fact]
    public void An_invalid_metric_takes_the_place_of_a_valid_one()
    {
        using var watch = _hub.WatchLatest();
        _hub.Receive([Metric(1, "freespace", _time, TimeSpan.FromSeconds(30))]);
        _hub.Receive([Metric(1, "freespace", _time, TimeSpan.FromSeconds(30), valid: false)]);
        Assert.Equal(["freespace"], Drain(watch)[^1].Expired.Select(metric => metric.Name));
        Assert.Empty(_hub.Latest("freespace"));
    }

    [Fact]
    public void Alerts_go_on_after_the_first_and_wait_for_a_watcher()
    {
        for (var round = 0; round < 3; round++)
        {
            _hub.Receive([Metric(1, "ping", _time, TimeSpan.FromSeconds(30))]);
            _time.Advance(TimeSpan.FromSeconds(31));
            Assert.Single(_hub.Check());
            Assert.Empty(_hub.Check());
        }
        using var watch = _hub.WatchAlerts();
        for (var alert = 0; alert < 3; alert++)
            Assert.True(watch.TryRead(out _));
        Assert.False(watch.TryRead(out _));
    }

    [Fact]
    public void A_forgotten_peer_raises_no_alerts()
    {
        _hub.Receive([Metric(1, "ping", _time, TimeSpan.FromSeconds(30))]);
        _hub.RemovePeer(Peer(1));
        _time.Advance(TimeSpan.FromSeconds(31));
        Assert.Empty(_hub.Check());
        Assert.Empty(_hub.Latest("ping"));
    }

    [Fact]
    public void A_later_subscriber_gets_the_valid_local_metrics()
    {
        _hub.PublishLocal([Metric(1, "ping", _time, TimeSpan.FromSeconds(30)), Metric(1, "freespace", _time, TimeSpan.FromSeconds(5))]);
        _time.Advance(TimeSpan.FromSeconds(10));
        using var watch = _hub.WatchLocal();
        Assert.True(watch.TryRead(out var held));
        Assert.Equal(["ping"], held.Select(metric => metric.Name));
    }

    [Fact]
    public async Task A_subscriber_that_does_not_read_must_subscribe_again()
    {
        using var watch = _hub.WatchLatest();
        for (var number = 0; number < 3000; number++)
            _hub.Receive([Metric(1, "ping", _time, TimeSpan.FromSeconds(30))]);
        await Assert.ThrowsAsync<SlowSubscriberException>(async () =>
        {
            await foreach (var _ in watch.ReadAllAsync(default))
            {
            }
        });
    }

    private static LatestMetricsChange Next(Subscription<LatestMetricsChange> watch) => watch.TryRead(out var change) ? change : throw new InvalidOperationException("nothing was told");

    private static List<LatestMetricsChange> Drain(Subscription<LatestMetricsChange> watch)
    {
        var changes = new List<LatestMetricsChange>();
        while (watch.TryRead(out var change))
            changes.Add(change);
        return changes;
    }
}
