using Cluster.Model;
using Cluster.Monitor.HostedServices;
using Cluster.Monitor.Informers;
using Cluster.Monitor.Metrics;
using Cluster.Testing;
using Xunit;

namespace Cluster.Monitor.Tests;

public sealed class InformerTests
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Free_space_is_the_remaining_size_and_the_weight() =>
        Assert.Equal([new InformerMetric("freespace", "900", true, 900)], await Disk(DiskMetric.FreeSpace, (100, 1000)));

    [Theory]
    [InlineData(1000ul, 1000ul)]
    [InlineData(2000ul, 1000ul)]
    [InlineData(0ul, 0ul)]
    public async Task A_full_repository_has_no_valid_free_space(ulong used, ulong max) =>
        Assert.Equal([new InformerMetric("freespace", "0", false)], await Disk(DiskMetric.FreeSpace, (used, max)));

    [Fact]
    public async Task Used_space_weighs_against_the_peer() =>
        Assert.Equal([new InformerMetric("reposize", "100", true, -100)], await Disk(DiskMetric.RepoSize, (100, 1000)));

    [Fact]
    public async Task A_daemon_that_does_not_answer_has_no_valid_space() =>
        Assert.False((await Disk(DiskMetric.FreeSpace, null))[0].Valid);

    [Theory]
    [InlineData(42, 5, -8)]
    [InlineData(42, 0, -42)]
    [InlineData(4, 5, 0)]
    [InlineData(0, 100_000, 0)]
    public async Task The_queue_weighs_by_full_buckets(long queued, int bucket, long weight)
    {
        var informer = new PinQueueInformer(bucket, Ttl, _ => Task.FromResult<long?>(queued));
        Assert.Equal([new InformerMetric("pinqueue", queued.ToString(System.Globalization.CultureInfo.InvariantCulture), true, weight)], await informer.FindAsync(default));
    }

    [Fact]
    public async Task A_tracker_that_does_not_answer_has_no_valid_queue() =>
        Assert.False((await new PinQueueInformer(5, Ttl, _ => Task.FromResult<long?>(null)).FindAsync(default))[0].Valid);

    [Fact]
    public async Task Every_tag_is_a_metric_to_spread_over()
    {
        var informer = new TagsInformer(new Dictionary<string, string> { ["zone"] = "a", ["group"] = "default" }, Ttl);
        Assert.Equal([new InformerMetric("tag:group", "default", true, 0, true), new InformerMetric("tag:zone", "a", true, 0, true)], await informer.FindAsync(default));
    }

    [Fact]
    public async Task Without_tags_nothing_valid_is_found() =>
        Assert.Equal([new InformerMetric("tag:none", "", false)], await new TagsInformer(new Dictionary<string, string>(), Ttl).FindAsync(default));

    [Fact]
    public async Task An_informer_whose_findings_hold_for_months_goes_on()
    {
        var patience = TimeSpan.FromSeconds(60);
        using var stop = new CancellationTokenSource();
        var hub = new PeerMonitor(TimeProvider.System);
        var tags = new TagsInformer(new Dictionary<string, string> { ["zone"] = "a" }, TimeSpan.FromDays(200));
        var loop = new InformerLoop(tags, TestMetrics.Peer(1), hub, TimeProvider.System, failure => Assert.Fail(failure.ToString()));
        var running = loop.RunAsync(stop.Token);
        await loop.RunNowAsync(default).WaitAsync(patience);
        await loop.RunNowAsync(default).WaitAsync(patience);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.WaitAsync(patience));
    }

    [Fact]
    public async Task Free_space_stays_known_while_the_daemon_needs_longer_for_its_size_than_the_metric_holds()
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var hub = new PeerMonitor(TimeProvider.System);
        using var subscription = hub.WatchLocal();
        await using var published = subscription.ReadAllAsync(stop.Token).GetAsyncEnumerator(stop.Token);
        async Task<Metric> NextAsync()
        {
            Assert.True(await published.MoveNextAsync());
            return Assert.Single(published.Current);
        }

        var slow = new TaskCompletionSource<(ulong, ulong)?>();
        var answers = new Queue<Task<(ulong, ulong)?>>([Task.FromResult<(ulong, ulong)?>((100, 1000)), slow.Task]);
        var holds = TimeSpan.FromMilliseconds(400);
        var disk = new DiskInformer(DiskMetric.FreeSpace, holds, _ => answers.TryDequeue(out var answer) ? answer : slow.Task);
        var loop = new InformerLoop(disk, TestMetrics.Peer(1), hub, TimeProvider.System, failure => Assert.Fail(failure.ToString()));
        var running = loop.RunAsync(stop.Token);

        var first = await NextAsync();
        Metric again;
        do
        {
            again = await NextAsync();
            Assert.Equal("900", again.Value);
        }
        while (again.Expire - first.Expire < 2 * holds.TotalNanoseconds);
        Assert.Empty(answers);

        slow.SetResult((300, 1000));
        while (again.Value == "900")
            again = await NextAsync();
        Assert.Equal("700", again.Value);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task An_informer_without_a_response_fails_with_the_time_it_has_waited()
    {
        using var stop = new CancellationTokenSource();
        var time = new FakeTimeProvider();
        var started = new TaskCompletionSource();
        var failed = new TaskCompletionSource<Exception>();
        var disk = new DiskInformer(DiskMetric.FreeSpace, Ttl, async cancellationToken =>
        {
            started.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return null;
        });
        var running = new InformerLoop(disk, TestMetrics.Peer(1), new PeerMonitor(time), time, failure => failed.TrySetResult(failure)).RunAsync(stop.Token);
        await started.Task.WaitAsync(TimeSpan.FromSeconds(60));
        time.Advance(TimeSpan.FromSeconds(60));
        Assert.Equal("no response within 60 s", (await failed.Task.WaitAsync(TimeSpan.FromSeconds(60))).Message);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task A_ping_names_the_peer_and_the_addresses_at_which_others_reach_its_daemon()
    {
        string[] unreachable =
            ["/ip4/127.0.0.1/tcp/4001", "/ip6/::1/tcp/4001", "/ip4/0.0.0.0/tcp/4001", "/ip4/169.254.1.2/tcp/4001", "/ip6/fe80::1/tcp/4001", "/ip4/224.0.0.1/udp/1", "/ip4/255.255.255.255/udp/1"];
        var daemon = new IpfsIdentity(
            "12D3KooWRawPbxPtP1eZaJpumGnyWX2DcUyd3RQnydr3eAto4Az7",
            [.. unreachable, "/ip4/192.168.1.7/tcp/4001", "/ip4/10.0.0.7/tcp/4001", "/ip6/fd00::7/tcp/4001", "/ip4/8.8.8.8/tcp/4001", "/dns4/ipfs.example.org/tcp/4001"]);
        var informer = new PingInformer("peer1", TimeSpan.FromSeconds(15), () => daemon, () => true);
        Assert.Equal(
            "{\"peer_name\":\"peer1\",\"ipfs_id\":\"12D3KooWRawPbxPtP1eZaJpumGnyWX2DcUyd3RQnydr3eAto4Az7\","
            + "\"ipfs_addresses\":[\"/ip4/192.168.1.7/tcp/4001\",\"/ip4/10.0.0.7/tcp/4001\",\"/ip6/fd00::7/tcp/4001\",\"/ip4/8.8.8.8/tcp/4001\",\"/dns4/ipfs.example.org/tcp/4001\"]}",
            (await informer.FindAsync(default))[0].Value);
        Assert.Equal(Ttl, informer.TimeToLive);
    }

    [Fact]
    public async Task A_ping_without_a_daemon_names_the_peer() =>
        Assert.Equal("{\"peer_name\":\"peer1\"}", (await new PingInformer("peer1", Ttl, () => null, () => false).FindAsync(default))[0].Value);

    [Fact]
    public async Task A_ping_says_that_a_known_daemon_is_down() => Assert.Equal(
        """{"peer_name":"peer1","ipfs_id":"id","ipfs_down":true}""",
        (await new PingInformer("peer1", Ttl, () => new IpfsIdentity("id", []), () => false).FindAsync(default))[0].Value);

    private static Task<IReadOnlyList<InformerMetric>> Disk(DiskMetric metric, (ulong, ulong)? size) =>
        new DiskInformer(metric, Ttl, _ => Task.FromResult(size)).FindAsync(default);
}
