using System.Diagnostics.Metrics;
using Cluster.Contracts.V1;
using Cluster.Model.Configuration;
using Cluster.Monitor.Clients;
using Cluster.Monitor.HostedServices;
using Cluster.Monitor.Metrics;
using Cluster.Monitor.Services;
using Cluster.Testing;
using Cluster.Testing.Services;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static Cluster.Monitor.Tests.TestMetrics;
using Contract = Cluster.Contracts.V1.Monitor;
using Metric = Cluster.Contracts.V1.Metric;

namespace Cluster.Monitor.Tests;

/// <summary>The monitor between a gRPC client and a connector and tracker that are played.</summary>
public sealed class MonitorServiceTests : IAsyncLifetime
{
    private static readonly TimeSpan Holds = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Meter _meter = new("monitor tests");
    private readonly FakeConnector _connector = new();
    private readonly FakeTimeProvider _time = new();
    private GrpcTestServer _connectorServer = null!;
    private GrpcTestServer _trackerServer = null!;
    private GrpcTestServer _server = null!;
    private MonitorWorker _runner = null!;
    private Contract.MonitorClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _connectorServer = await GrpcTestServer.StartAsync(_connector);
        _trackerServer = await GrpcTestServer.StartAsync(new FakeTracker());
        var connector = new Connector.ConnectorClient(_connectorServer.Channel);
        var hub = new PeerMonitor(_time);
        var settings = new MonitorOptions
        {
            Peer = Peer(1),
            PeerName = "peer1",
            CheckInterval = TimeSpan.FromMilliseconds(50),
            Disk = new DiskSection(),
            PinQueue = new PinQueueSection(),
            Tags = new TagsSection(),
        };
        var daemon = new IpfsHealthWatcher(connector, TimeProvider.System, NullLogger.Instance);
        var questions = new InformerDataSource(connector, new Tracker.TrackerClient(_trackerServer.Channel), NullLogger.Instance);
        _runner = new MonitorWorker(settings, hub, daemon, questions, _meter, _time, NullLogger.Instance);
        _server = await GrpcTestServer.StartAsync(new MonitorService(hub, _runner, _stopping.Token));
        _client = new Contract.MonitorClient(_server.Channel);
        await _runner.StartAsync(default);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _runner.StopAsync(default);
        _runner.Dispose();
        await _server.DisposeAsync();
        await _connectorServer.DisposeAsync();
        await _trackerServer.DisposeAsync();
        _meter.Dispose();
        _stopping.Dispose();
    }

    [Fact]
    public async Task A_part_that_fails_ends_the_whole_runner_instead_of_being_missed()
    {
        var connector = new Connector.ConnectorClient(_connectorServer.Channel);
        using var runner = new MonitorWorker(
            new MonitorOptions { Peer = Peer(1), PeerName = "peer1", CheckInterval = TimeSpan.Zero },
            new PeerMonitor(TimeProvider.System),
            new IpfsHealthWatcher(connector, TimeProvider.System, NullLogger.Instance),
            new InformerDataSource(connector, new Tracker.TrackerClient(_trackerServer.Channel), NullLogger.Instance),
            _meter, TimeProvider.System, NullLogger.Instance);
        await runner.StartAsync(default);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => runner.ExecuteTask!.WaitAsync(TimeSpan.FromSeconds(60)));
    }

    [Fact]
    public async Task The_begin_and_the_end_of_a_collection_are_in_a_ping_at_once()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var own = _client.WatchOwn(new Empty(), cancellationToken: timeout.Token);
        foreach (var isCollecting in (bool[])[true, false])
        {
            await _connector.Reports.Writer.WriteAsync(new() { Up = true, AnnouncesCollection = isCollecting });

            // The clock stands still, so no ping is due.
            do
                Assert.True(await own.ResponseStream.MoveNext(timeout.Token));
            while (!own.ResponseStream.Current.Metrics.Any(metric => metric.Name == "ping"
                && metric.Value.Contains("\"ipfs_collecting\":true", StringComparison.Ordinal) == isCollecting));
        }
    }

    [Fact]
    public async Task The_first_metrics_are_out_as_soon_as_the_daemon_answers()
    {
        using var own = _client.WatchOwn(new Empty());
        var found = new Dictionary<string, Metric>();
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!found.ContainsKey("ping") || !found.ContainsKey("freespace") || !found.ContainsKey("pinqueue") || !found.ContainsKey("tag:group"))
        {
            Assert.True(await own.ResponseStream.MoveNext(patience.Token));
            foreach (var metric in own.ResponseStream.Current.Metrics)
                found[metric.Name] = metric;
        }
        Assert.Equal("{\"peer_name\":\"peer1\",\"ipfs_id\":\"12D3KooWGHHVX4zjxRXbJHVgoVBtaYzh7vbhASUpzHxPHCDC1NA4\"}", found["ping"].Value);
        Assert.Equal(("900", 900), (found["freespace"].Value, found["freespace"].Weight));
        Assert.Equal("5", found["pinqueue"].Value);
        Assert.True(found["tag:group"].Partitionable);
        Assert.All(found.Values, metric => Assert.Equal(Peer(1), Libp2p.PeerId.FromBytes(metric.Peer.Span)));
    }

    [Fact]
    public async Task Received_metrics_are_answered_watched_and_raise_alerts_when_they_run_out()
    {
        using var latest = _client.WatchLatest(new Empty());
        Assert.True(await latest.ResponseStream.MoveNext(default));
        using var alerts = _client.WatchAlerts(new Empty());
        await _client.PublishAsync(new PublishRequest { Metrics = { Message(2, "ping") } });
        Assert.Contains(Bytes(2), (await _client.LatestAsync(new LatestRequest { Name = "ping" })).Metrics.Select(metric => metric.Peer));
        Assert.Contains("ping", (await _client.NamesAsync(new Empty())).Names);
        await latest.ResponseStream.ReadAllAsync().FirstAsync(change => change.Metrics.Any(metric => metric.Peer == Bytes(2)));
        await PassUntilAsync(latest.ResponseStream.ReadAllAsync().FirstAsync(change => change.Expired.Any(metric => metric.Peer == Bytes(2))).AsTask());
        var alert = await PassUntilAsync(alerts.ResponseStream.ReadAllAsync().FirstAsync(each => each.Metric.Peer == Bytes(2)).AsTask());
        Assert.Equal(("ping", Bytes(2)), (alert.Metric.Name, alert.Metric.Peer));
        // Alerts continue after the first one. Metrics of this peer expire too.
        await _client.PublishAsync(new PublishRequest { Metrics = { Message(2, "ping") } });
        alert = await PassUntilAsync(alerts.ResponseStream.ReadAllAsync().FirstAsync(each => each.Metric.Peer == Bytes(2)).AsTask());
        Assert.Equal(Bytes(2), alert.Metric.Peer);
    }

    [Fact]
    public async Task A_local_watch_omits_metrics_that_came_by_gossip()
    {
        var gossiped = Message(2, "ping");
        gossiped.ReceivedAt = 1;
        using var local = _client.WatchLatest(new Empty(), new Metadata { { "metrics-origin", "local" } });
        Assert.True(await local.ResponseStream.MoveNext(default));

        await _client.PublishAsync(new PublishRequest { Metrics = { gossiped, Message(3, "tool") } });

        var change = await local.ResponseStream.ReadAllAsync().FirstAsync(each => each.Metrics.Any(metric => metric.Name == "tool"));
        Assert.DoesNotContain(change.Metrics, metric => metric.Peer == Bytes(2));
        using var later = _client.WatchLatest(new Empty(), new Metadata { { "metrics-origin", "local" } });
        Assert.True(await later.ResponseStream.MoveNext(default));
        Assert.Contains(later.ResponseStream.Current.Metrics, metric => metric.Peer == Bytes(3));
        Assert.DoesNotContain(later.ResponseStream.Current.Metrics, metric => metric.Peer == Bytes(2));
    }

    [Fact]
    public async Task Asked_for_it_every_informer_runs()
    {
        await _client.SendInformersAsync(new Empty());
        var before = _connector.RepoStats;
        await _client.SendInformersAsync(new Empty());
        Assert.True(_connector.RepoStats > before);
    }

    [Fact]
    public async Task A_full_repository_is_logged_once()
    {
        var log = new CountingLogger();
        var source = new InformerDataSource(new Connector.ConnectorClient(_connectorServer.Channel), new Tracker.TrackerClient(_trackerServer.Channel), log);
        foreach (var storageMax in new ulong[] { 100, 50, 1000, 1000, 100 })
        {
            _connector.StorageMax = storageMax;
            await source.RepoSizeAsync(default);
        }

        Assert.Equal(2, log.Warnings);
    }

    [Fact]
    public async Task Bytes_that_are_no_peer_are_refused()
    {
        var request = new PublishRequest { Metrics = { new Contracts.V1.Metric { Name = "ping", Peer = ByteString.CopyFromUtf8("no") } } };
        var failure = await Assert.ThrowsAsync<RpcException>(async () => await _client.PublishAsync(request));
        Assert.Equal(StatusCode.InvalidArgument, failure.StatusCode);
    }

    [Fact]
    public async Task A_stopping_process_ends_its_watches_as_unavailable()
    {
        using var latest = _client.WatchLatest(new Empty());
        await latest.ResponseStream.MoveNext(default);
        await _stopping.CancelAsync();
        var failure = await Assert.ThrowsAsync<RpcException>(async () => await latest.ResponseStream.ReadAllAsync().ToListAsync());
        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
    }

    private static ByteString Bytes(int peer) => ByteString.CopyFrom(Peer(peer).Bytes);

    /// <summary>Advances the clock beyond any TTL until a task has completed, also for timers that are set late.</summary>
    private async Task<T> PassUntilAsync<T>(Task<T> outcome)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!outcome.IsCompleted)
        {
            _time.Advance(Holds + TimeSpan.FromSeconds(1));
            await Task.WhenAny(outcome, Task.Delay(20, patience.Token));
            patience.Token.ThrowIfCancellationRequested();
        }
        return await outcome;
    }

    private Metric Message(int peer, string name) => new()
    {
        Name = name,
        Peer = Bytes(peer),
        Value = "x",
        Valid = true,
        Expire = Model.GoTime.Now(_time).Add(Model.GoDuration.FromTimeSpan(Holds)).UnixNanoseconds,
    };

    private sealed class FakeConnector : Connector.ConnectorBase
    {
        private int _repoStats;

        public int RepoStats => _repoStats;

        public ulong StorageMax { get; set; } = 1000;

        /// <summary>The states that follow the first two.</summary>
        public System.Threading.Channels.Channel<DaemonHealth> Reports { get; } =
            System.Threading.Channels.Channel.CreateBounded<DaemonHealth>(1);

        public override async Task WatchHealth(Empty request, IServerStreamWriter<DaemonHealth> responseStream, ServerCallContext context)
        {
            await responseStream.WriteAsync(new DaemonHealth { Up = false, Error = "not yet" });
            await responseStream.WriteAsync(new DaemonHealth
            {
                Up = true,
                Id = new IpfsId { Id = "12D3KooWGHHVX4zjxRXbJHVgoVBtaYzh7vbhASUpzHxPHCDC1NA4", Addresses = { "/ip4/127.0.0.1/tcp/4001" } },
            });
            await foreach (var report in Reports.Reader.ReadAllAsync(context.CancellationToken))
                await responseStream.WriteAsync(report);
        }

        public override Task<RepoStatResponse> RepoStat(Empty request, ServerCallContext context)
        {
            Interlocked.Increment(ref _repoStats);
            return Task.FromResult(new RepoStatResponse { RepoSize = 100, StorageMax = StorageMax });
        }
    }

    private sealed class CountingLogger : ILogger
    {
        public int Warnings { get; private set; }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Warnings += logLevel == LogLevel.Warning ? 1 : 0;
    }

    private sealed class FakeTracker : Tracker.TrackerBase
    {
        public override Task<QueueSizeResponse> QueueSize(Empty request, ServerCallContext context) =>
            Task.FromResult(new QueueSizeResponse { PinQueued = 5, PriorityQueued = 2, Pinning = 7 });
    }
}
