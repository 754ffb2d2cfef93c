using System.Diagnostics.Metrics;
using Cluster.Hosting.Lifetime;
using Cluster.Model;
using Cluster.Monitor.Clients;
using Cluster.Monitor.Informers;
using Cluster.Monitor.Metrics;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Monitor.HostedServices;

/// <summary>Everything that runs in the monitor by itself: informers, checks, expiry.</summary>
public sealed class MonitorWorker : BackgroundService
{
    /// <summary>Maximum delay of the first ping while the IPFS daemon is unavailable, so that it contains the IPFS daemon's id.</summary>
    private static readonly TimeSpan FirstPingTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Timers take no more than about 49 days.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromDays(40);

    private readonly MonitorOptions _settings;
    private readonly PeerMonitor _hub;
    private readonly IpfsHealthWatcher _daemon;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly InformerLoop _ping;
    private readonly IReadOnlyList<InformerLoop> _informers;
    private volatile bool _isFull;

    public MonitorWorker(
        MonitorOptions settings, PeerMonitor hub, IpfsHealthWatcher daemon, InformerDataSource questions, Meter meter, TimeProvider time, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(meter);
        _settings = settings;
        _hub = hub;
        _daemon = daemon;
        _time = time;
        _logger = logger;
        _ping = Loop(new PingInformer(settings.PeerName, settings.PingInterval, () => _daemon.Identity, () => _daemon.IsUp)
        {
            IsFull = () => _isFull,
            CannotStore = () => questions.CannotStore,
            IsCollecting = () => _daemon.IsCollecting,
        });
        daemon.CollectingChanged += _ping.RequestRun;
        _informers = [.. Configured(settings, questions, meter).Select(informer => Loop(informer, _ping))];
        daemon.IpfsAvailable += () =>
        {
            foreach (var informer in _informers.Prepend(_ping))
                informer.RequestRun();
        };
    }

    /// <summary>Runs every informer now and returns when all have run.</summary>
    public Task RunInformersAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_informers.Prepend(_ping).Select(informer => informer.RunNowAsync(cancellationToken)));

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await TaskGroup.RunAsync(
                [_daemon.RunAsync, CheckAsync, ExpireAsync, PingAsync, .. _informers.Select(informer => (Func<CancellationToken, Task>)informer.RunAsync)],
                stoppingToken);
        }
        catch (Exception e) when (stoppingToken.IsCancellationRequested && e is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled })
        {
            // The service stops.
        }
    }

    private IEnumerable<IInformer> Configured(MonitorOptions settings, InformerDataSource questions, Meter meter)
    {
        if (settings.Disk is { } disk)
        {
            long weight = 0;
            meter.CreateObservableGauge("ipfscluster_informer_disk", () => Volatile.Read(ref weight), description: "The metric value weight issued by disk informer");
            yield return new DiskInformer(
                disk.MetricType == "reposize" ? DiskMetric.RepoSize : DiskMetric.FreeSpace,
                disk.MetricTtl.ToTimeSpan(),
                questions.RepoSizeAsync,
                published =>
                {
                    Volatile.Write(ref weight, published);
                    SetFull(questions.CannotStore || (disk.MetricType != "reposize" && published == 0));
                })
            {
                CannotStore = () => questions.CannotStore,
            };
        }
        if (settings.PinQueue is { } queue)
            yield return new PinQueueInformer(queue.WeightBucketSize, queue.MetricTtl.ToTimeSpan(), questions.QueueSizeAsync);
        if (settings.Tags is { } tags)
            yield return new TagsInformer(tags.Tags ?? new Dictionary<string, string>(), tags.MetricTtl.ToTimeSpan());
    }

    /// <summary>Announces a change at once. Otherwise the last free space could expire first, and the peer would look silent.</summary>
    private void SetFull(bool isFull)
    {
        if (Interlocked.Exchange(ref _isFull, isFull) != isFull)
            _ping.RequestRun();
    }

    private InformerLoop Loop(IInformer informer, InformerLoop? leader = null) =>
        new(informer, _settings.Peer, _hub, _time, failure => MonitorLog.InformerFailed(_logger, informer.Name, failure))
        {
            Leader = leader,
        };

    private async Task PingAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _daemon.IdentityReceived.WaitAsync(FirstPingTimeout, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // Without an IPFS daemon the peer is alive nevertheless, and publishes a ping.
        }
        await _ping.RunAsync(cancellationToken);
    }

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(_settings.CheckInterval < MaxInterval ? _settings.CheckInterval : MaxInterval, _time);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            foreach (var alert in _hub.Check())
                MonitorLog.Alert(_logger, alert.Metric.Name, alert.Metric.Peer.ToString());
        }
    }

    private async Task ExpireAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var (next, moved) = _hub.Expire();
            try
            {
                await moved.WaitAsync(next is { } wait && wait < TimeSpan.FromDays(1) ? wait : TimeSpan.FromDays(1), _time, cancellationToken);
            }
            catch (TimeoutException)
            {
                // A metric's time may be over.
            }
        }
    }
}
