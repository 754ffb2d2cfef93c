using System.Net;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Lifetime;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

public sealed class LifecycleTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(new ClusterOptions { PeerName = "peer1", AllocateBy = ["freespace"], DisableRepinning = false });

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task Expired_pins_are_unpinned_by_the_state_sync_and_no_others()
    {
        var soon = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(60));
        await _peer.PinAsync(TestPeer.Request(1, new PinOptions { ExpireAt = soon }));
        await _peer.PinAsync(TestPeer.Request(2, new PinOptions { ExpireAt = soon.Add(GoDuration.FromHours(1)) }));
        await _peer.PinAsync(TestPeer.Request(3));

        Assert.Equal(0, await ExpireAsync());
        _peer.Clock.Advance(TimeSpan.FromSeconds(62));
        Assert.Equal(1, await ExpireAsync());
        Assert.Null(_peer.State.Find(TestPeer.Cid(1)));
        Assert.Equal(2UL, _peer.State.Totals.Count);
    }

    [Fact]
    public async Task Pins_do_not_expire_early_by_a_clock_that_is_ahead_of_the_other_peers()
    {
        await _peer.PinAsync(TestPeer.Request(1, new PinOptions { ExpireAt = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(60)) }));
        _peer.ClockLead = TimeSpan.FromMinutes(20);

        _peer.Clock.Advance(TimeSpan.FromMinutes(20));
        Assert.Equal(0, await ExpireAsync());
        _peer.Clock.Advance(TimeSpan.FromSeconds(62));
        Assert.Equal(1, await ExpireAsync());
    }

    [Fact]
    public async Task The_state_sync_runs_by_itself()
    {
        await _peer.PinAsync(TestPeer.Request(1, new PinOptions { ExpireAt = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(60)) }));
        var sync = Sync(_peer);
        await sync.StartAsync(CancellationToken.None);
        await _peer.Clock.SleeperAsync();
        _peer.Clock.Advance(TimeSpan.FromMinutes(6));
        await _peer.State.WaitForChangeAsync(1, CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(0UL, _peer.State.Totals.Count);
        await sync.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task A_failed_unpin_of_an_expired_pin_does_not_affect_others()
    {
        var soon = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(60));
        await _peer.ForceAsync(
            TestPeer.Request(1, new PinOptions { ExpireAt = soon }) with { Type = PinType.Meta, Reference = TestPeer.Cid(9) },
            TestPeer.Request(2, new PinOptions { ExpireAt = soon }));
        _peer.Daemon.BeforeLinks = () => throw new OperationCanceledException("the connector went away");
        var sync = Sync(_peer);
        await sync.StartAsync(CancellationToken.None);
        var unpinned = _peer.State.WaitForChangeAsync(2, CancellationToken.None);
        await _peer.Clock.SleeperAsync();
        _peer.Clock.Advance(TimeSpan.FromMinutes(6));
        await unpinned.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.NotNull(_peer.State.Find(TestPeer.Cid(1)));
        Assert.Null(_peer.State.Find(TestPeer.Cid(2)));

        // The next time it is tried again.
        _peer.Daemon.BeforeLinks = static () => Task.CompletedTask;
        _peer.Daemon.Dags[TestPeer.Cid(9)] = [];
        unpinned = _peer.State.WaitForChangeAsync(3, CancellationToken.None);
        await _peer.Clock.SleeperAsync();
        _peer.Clock.Advance(TimeSpan.FromMinutes(6));
        await unpinned.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(0UL, _peer.State.Totals.Count);
        await sync.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task A_pin_that_is_prolonged_while_others_are_being_unpinned_stays()
    {
        var soon = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(60));
        await _peer.ForceAsync(
            TestPeer.Request(1, new PinOptions { ExpireAt = soon }),
            TestPeer.Request(2, new PinOptions { ExpireAt = soon.Add(GoDuration.FromSeconds(1)) }) with { Type = PinType.Meta, Reference = TestPeer.Cid(9) });
        _peer.Daemon.Dags[TestPeer.Cid(9)] = [];
        _peer.Clock.Advance(TimeSpan.FromSeconds(70));
        _peer.Daemon.BeforeLinks = () => _peer.PinAsync(TestPeer.Request(1, new PinOptions { ExpireAt = soon.Add(GoDuration.FromHours(1)) }));

        Assert.Equal(1, await ExpireAsync());

        Assert.NotNull(_peer.State.Find(TestPeer.Cid(1)));
        Assert.Null(_peer.State.Find(TestPeer.Cid(2)));
    }

    [Fact]
    public async Task An_interval_that_is_longer_than_a_timer_runs_is_kept()
    {
        await using var peer = new TestPeer(new ClusterOptions { AllocateBy = ["freespace"], StateSyncInterval = TimeSpan.FromDays(100) });
        await peer.PinAsync(TestPeer.Request(1, new PinOptions { ExpireAt = GoTime.Now(peer.Clock).Add(GoDuration.FromSeconds(60)) }));
        var sync = Sync(peer);
        await sync.StartAsync(CancellationToken.None);
        var unpinned = peer.State.WaitForChangeAsync(1, CancellationToken.None);
        for (var day = 0; day < 120; day += 30)
        {
            Assert.False(unpinned.IsCompleted);
            await peer.Clock.SleeperAsync();
            peer.Clock.Advance(TimeSpan.FromDays(30));
        }

        await unpinned.WaitAsync(TimeSpan.FromSeconds(60));
        await sync.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task A_network_that_fails_at_its_end_does_not_keep_the_database_open()
    {
        await using var peer = new TestPeer();
        var departure = new ClusterLeaver(TestPeer.Self, peer.Consensus, peer.Guard, peer.Settings, peer.Readiness, NullLogger.Instance);
        using var owner = new StateHostedService(peer.Consensus, peer.Database, new FailingDisposable(), departure, new MetricCache(TimeProvider.System), NullLogger.Instance, supervised: true);
        await Assert.ThrowsAsync<IOException>(() => owner.StopAsync(CancellationToken.None));
        using var again = Storage.Database.Open(peer.Database.Path, new Storage.DatabaseOptions { Format = Cluster.Pinset.PinStore.Format });
    }

    [Fact]
    public async Task A_peer_becomes_ready_when_the_daemon_answers()
    {
        _peer.Daemon.Error = "connection refused";
        var startup = new StartupWorker(_peer.Consensus, _peer.Daemon, _peer.SelfPeer, _peer.Readiness, _peer.Clock, NullLogger.Instance);
        await startup.StartAsync(CancellationToken.None);
        await _peer.Clock.SleeperAsync();
        Assert.False(_peer.Readiness.IsReady);
        Assert.Equal("IPFS", _peer.Readiness.WaitingFor);

        _peer.Daemon.Error = "";
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await _peer.Readiness.WhenReady.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.True(_peer.Readiness.IsReady);
        Assert.Equal("", _peer.Readiness.WaitingFor);
        await startup.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task With_repinning_disabled_alerts_are_listed_all_the_same()
    {
        await using var peer = new TestPeer(new ClusterOptions { AllocateBy = ["freespace"] });
        var handler = peer.Get<AlertHandler>();
        for (var i = 0; i < 3; i++)
            handler.Handle(Alert("ping", i));
        Assert.Equal(3, peer.Alerts.NewestFirst().Count);

        await using var follower = new TestPeer(new ClusterOptions { FollowerMode = true });
        follower.Get<AlertHandler>()
            .Handle(Alert("ping", 1));
        Assert.Empty(follower.Alerts.NewestFirst());
    }

    [Fact]
    public void There_are_no_alerts_for_a_peer_that_was_removed_from_the_peerset()
    {
        var members = new FakePeersetConsensus(_peer.Consensus, TestPeer.Self) { HasExplicitPeerset = true };
        members.Members.Add(TestPeer.Id(2));
        var handler = _peer.Create<AlertHandler>(members);
        handler.Handle(Alert("ping", 1));
        handler.Handle(Alert("freespace", 2));
        Assert.Equal("freespace", Assert.Single(_peer.Alerts.NewestFirst()).Metric.Name);
    }

    [Fact]
    public void The_list_of_alerts_restarts_when_it_is_full()
    {
        for (var i = 0; i < 1001; i++)
            _peer.Alerts.Add(Alert("ping", i));
        Assert.Equal(1001, _peer.Alerts.NewestFirst().Count);
        _peer.Alerts.Add(Alert("last", 1));
        Assert.Equal("last", Assert.Single(_peer.Alerts.NewestFirst()).Metric.Name);
    }

    private static Hosting.Workers.WorkerHost Sync(TestPeer peer) =>
        new(peer.Get<Hosting.Workers.WorkerRunner>(), [new StateSyncWorker(peer.Jobs, peer.Settings)], Task.CompletedTask);

    private async Task<long> ExpireAsync() => (await _peer.Jobs.RunAsync(new JobKey(JobKind.Expiry), CancellationToken.None)).Changed;

    private static V1.Alert Alert(string name, int peer) =>
        new() { Metric = new V1.Metric { Name = name, Peer = Google.Protobuf.ByteString.CopyFrom(TestPeer.Id(peer).Bytes) } };

    private sealed class FailingDisposable : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => throw new IOException("a connection could not be closed");
    }
}
