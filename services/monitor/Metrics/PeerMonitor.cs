using System.Threading.Channels;
using Cluster.Model;
using Libp2p;

namespace Cluster.Monitor.Metrics;

/// <summary>Metrics and their subscriptions. Thread-safe.</summary>
public sealed class PeerMonitor(TimeProvider time)
{
    /// <summary>Maximum number of alerts kept while there is no subscriber; the oldest are dropped.</summary>
    private const int MaxUndeliveredAlerts = 256;

    /// <summary>Changes that a watcher may be behind; then its stream ends and it starts over with a new snapshot.</summary>
    private const int WatcherBacklog = 1024;

    /// <summary>Otherwise a retired peer would raise alerts for good, and former followers would fill the store for new members.</summary>
    private static readonly TimeSpan SilenceTtl = TimeSpan.FromDays(7);

    private readonly Lock _lock = new();
    private readonly MetricStore _store = new();
    private readonly LatestMetrics _latest = new();
    private readonly Queue<Alert> _unseenAlerts = new();
    private readonly HashSet<ChannelWriter<LatestMetricsChange>> _latestWatchers = [];
    private readonly HashSet<ChannelWriter<LatestMetricsChange>> _localWatchers = [];
    private readonly HashSet<(string Name, PeerId Peer)> _gossiped = [];
    private readonly HashSet<ChannelWriter<Alert>> _alertWatchers = [];
    private readonly HashSet<ChannelWriter<IReadOnlyList<Metric>>> _ownWatchers = [];
    private readonly Dictionary<string, Metric> _own = [];
    private FailureDetector? _detector;
    private TaskCompletionSource _deadlineMoved = NewSignal();

    private FailureDetector Detector => _detector ??= new FailureDetector(_store);

    private GoTime Now => GoTime.Now(time);

    /// <summary>Stores metrics of other peers or of tools. Those with a time of receipt came by gossip.</summary>
    public void Receive(IEnumerable<Metric> metrics)
    {
        ArgumentNullException.ThrowIfNull(metrics);
        lock (_lock)
        {
            foreach (var metric in metrics)
                Store(metric);
        }
    }

    /// <summary>Stores metrics of this peer and sends them to the subscribers that publish them.</summary>
    public void PublishLocal(IReadOnlyList<Metric> metrics)
    {
        ArgumentNullException.ThrowIfNull(metrics);
        lock (_lock)
        {
            foreach (var metric in metrics)
            {
                Store(metric);
                _own[metric.Name] = metric;
            }
            _ownWatchers.RemoveWhere(watcher => !TryWrite(watcher, metrics));
        }
    }

    /// <summary>The newest metric of each peer that is valid and has not expired; of all names when the name is empty.</summary>
    public IReadOnlyList<Metric> Latest(string name)
    {
        lock (_lock)
        {
            var now = Now;
            var names = name.Length > 0 ? [name] : _store.Names;
            return [.. names.SelectMany(each => _store.LatestValid(each, now))];
        }
    }

    /// <summary>All names ever received, sorted.</summary>
    public IReadOnlyList<string> Names()
    {
        lock (_lock)
            return _store.Names;
    }

    /// <summary>Drops all that is known of a peer; a living one is back with its next metric.</summary>
    public void RemovePeer(PeerId peer)
    {
        lock (_lock)
        {
            _store.RemovePeer(peer);
            _gossiped.RemoveWhere(key => key.Peer == peer);
            Detector.RemovePeer(peer);
            Notify(_latest.RemovePeer(peer));
        }
    }

    /// <summary>Checks for expired metrics and returns the alerts. Peers that have long been silent are then dropped.</summary>
    public IReadOnlyList<Alert> Check()
    {
        lock (_lock)
        {
            var alerts = Detector.CheckAll(Now);
            foreach (var alert in alerts)
                Notify(alert);
            foreach (var peer in _store.FindSilent(GoTime.FromDateTimeOffset(time.GetUtcNow() - SilenceTtl)))
                RemovePeer(peer);
            return alerts;
        }
    }

    /// <summary>Notifies subscribers of expired metrics; returns the delay until the next expiry, or null.</summary>
    public (TimeSpan? NextLook, Task Moved) Expire()
    {
        lock (_lock)
        {
            var now = Now;
            Notify(_latest.Expire(now));
            if (_deadlineMoved.Task.IsCompleted)
                _deadlineMoved = NewSignal();
            // A metric is valid through its last nanosecond: check one timer tick later.
            TimeSpan? next = _latest.NextDeadline is { } deadline
                ? TimeSpan.FromTicks(Math.Max(0, (deadline - now.UnixNanoseconds) / TimeSpan.NanosecondsPerTick) + TimeSpan.TicksPerMillisecond)
                : null;
            return (next, _deadlineMoved.Task);
        }
    }

    /// <summary>All latest valid metrics now, then every change. The stream ends with an error when the reader is too slow.</summary>
    /// <param name="localOnly">Whether to omit metrics that came by gossip.</param>
    public Subscription<LatestMetricsChange> WatchLatest(bool localOnly = false)
    {
        var watchers = localOnly ? _localWatchers : _latestWatchers;
        var channel = NewChannel<LatestMetricsChange>();
        lock (_lock)
        {
            var now = Now;
            channel.Writer.TryWrite(new LatestMetricsChange(
                [.. _latest.Current.Where(metric => !metric.IsDiscarded(now) && !(localOnly && IsGossiped(metric)))], []));
            watchers.Add(channel.Writer);
        }
        return new Subscription<LatestMetricsChange>(channel.Reader, () => Remove(watchers, channel.Writer));
    }

    /// <summary>Subscribes to alerts: undelivered ones first, then every new one.</summary>
    public Subscription<Alert> WatchAlerts()
    {
        var channel = NewChannel<Alert>();
        lock (_lock)
        {
            while (_unseenAlerts.TryDequeue(out var alert))
                channel.Writer.TryWrite(alert);
            _alertWatchers.Add(channel.Writer);
        }
        return new Subscription<Alert>(channel.Reader, () => Remove(_alertWatchers, channel.Writer));
    }

    /// <summary>Own metrics that still hold, then each as it is made.</summary>
    public Subscription<IReadOnlyList<Metric>> WatchLocal()
    {
        var channel = NewChannel<IReadOnlyList<Metric>>();
        lock (_lock)
        {
            var now = Now;
            IReadOnlyList<Metric> held = [.. _own.Values.Where(metric => !metric.IsDiscarded(now))];
            if (held.Count > 0)
                channel.Writer.TryWrite(held);
            _ownWatchers.Add(channel.Writer);
        }
        return new Subscription<IReadOnlyList<Metric>>(channel.Reader, () => Remove(_ownWatchers, channel.Writer));
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static Channel<T> NewChannel<T>() => Channel.CreateBounded<T>(
        new BoundedChannelOptions(WatcherBacklog) { FullMode = BoundedChannelFullMode.Wait, SingleReader = true });

    /// <summary>Returns false if the subscriber is too slow; its subscription then ends with an error.</summary>
    private static bool TryWrite<T>(ChannelWriter<T> watcher, T item)
    {
        if (watcher.TryWrite(item))
            return true;
        watcher.TryComplete(new SlowSubscriberException());
        return false;
    }

    private void Store(Metric metric)
    {
        var now = Now;
        var received = metric with { ReceivedAt = now.UnixNanoseconds };
        if (!_store.Add(received))
            return;
        if (metric.ReceivedAt != 0)
            _gossiped.Add((metric.Name, metric.Peer));
        else
            _gossiped.Remove((metric.Name, metric.Peer));
        Detector.Received(received, now);
        var before = _latest.NextDeadline;
        Notify(_latest.Received(received, now));
        if (_latest.NextDeadline is { } deadline && (before == null || deadline < before))
            _deadlineMoved.TrySetResult();
    }

    private bool IsGossiped(Metric metric) => _gossiped.Contains((metric.Name, metric.Peer));

    private void Notify(LatestMetricsChange? change)
    {
        if (change == null)
            return;
        var metrics = change.Metrics;
        if (metrics.Count > 0 || change.Expired.Count > 0)
            _latestWatchers.RemoveWhere(watcher => !TryWrite(watcher, change));
        if (_localWatchers.Count == 0)
            return;
        var local = new LatestMetricsChange([.. metrics.Where(metric => !IsGossiped(metric))], [.. change.Expired.Where(metric => !IsGossiped(metric))]);
        if (local.Metrics.Count > 0 || local.Expired.Count > 0)
            _localWatchers.RemoveWhere(watcher => !TryWrite(watcher, local));
    }

    private void Notify(Alert alert)
    {
        _alertWatchers.RemoveWhere(watcher => !TryWrite(watcher, alert));
        if (_alertWatchers.Count > 0)
            return;
        if (_unseenAlerts.Count == MaxUndeliveredAlerts)
            _unseenAlerts.Dequeue();
        _unseenAlerts.Enqueue(alert);
    }

    private void Remove<T>(HashSet<ChannelWriter<T>> watchers, ChannelWriter<T> watcher)
    {
        lock (_lock)
            watchers.Remove(watcher);
    }
}
