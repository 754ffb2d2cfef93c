using System.Buffers;
using System.Threading.Channels;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Hosting.Workers;
using Cluster.Model;
using GoRpc.Msgpack;
using Libp2p;
using Libp2p.Pubsub;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Publishes metrics of this peer on the metrics topic and receives those of others. When a peer joins the topic, this peer's metrics are sent again, so that it
/// need not wait for the next interval.
/// </summary>
public sealed class MetricGossip : IAsyncDisposable
{
    /// <summary>Maximum number of batches queued for a reader; the oldest are dropped, because newer ones replace them.</summary>
    private const int ReaderBacklog = 256;

    private const int MaxBatchSize = 256;

    /// <summary>Delay for answering several new peers together.</summary>
    private static readonly TimeSpan NewPeerDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Minimum interval between two answers to new peers.</summary>
    private static readonly TimeSpan NewPeerInterval = TimeSpan.FromMilliseconds(500);

    private readonly ClusterNetwork _network;
    private readonly MetricCache _latest;
    private readonly PeerClocks _clocks;
    private readonly Func<PeerId, bool> _isTrusted;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Metric> _own = [];
    private readonly HashSet<ChannelWriter<IReadOnlyList<Metric>>> _readers = [];
    private readonly Signal _newcomers = new();
    private readonly CancellationTokenSource _stopping = new();
    private PubsubSubscription? _subscription;
    private Task _running = Task.CompletedTask;
    private bool _isGathering;

    /// <param name="network">The network.</param>
    /// <param name="latest">Receives the metrics of other peers.</param>
    /// <param name="isTrusted">Whether a peer may publish metrics of others, and its clock counts.</param>
    /// <param name="pingLife">Lifetime of pings in this cluster.</param>
    /// <param name="time">Clock for the expiry.</param>
    /// <param name="loggers">Creates the logger of <c>monitor</c>.</param>
    public MetricGossip(
        ClusterNetwork network, MetricCache latest, Func<PeerId, bool> isTrusted, TimeSpan pingLife, TimeProvider time, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(network);
        ArgumentNullException.ThrowIfNull(loggers);
        _network = network;
        _latest = latest;
        _isTrusted = isTrusted;
        _time = time;
        _logger = loggers.CreateLogger("monitor");
        _clocks = new PeerClocks(pingLife, time, _logger) { IsTrusted = isTrusted };
    }

    /// <summary>How far this machine's clock is ahead of most trusted peers' clocks.</summary>
    public TimeSpan ClockLead => _clocks.Lead();

    private GoTime Now => GoTime.Now(_time);

    /// <summary>Returns the peers whose clocks differ from this machine's.</summary>
    public IReadOnlyList<(PeerId Peer, TimeSpan Behind)> GetWrongClocks() => _clocks.GetWrong();

    /// <summary>Joins the topic.</summary>
    public void Start()
    {
        _network.Gossip.PeerJoined += OnPeerSubscribed;
        _subscription = _network.Gossip.Subscribe(PubsubTopics.Metrics);
        var greeter = new DelegateWorker("metric-greeter", SendToNewPeersAsync) { FirstStep = Pace.Idle, Due = _newcomers };
        _running = Task.WhenAll(
            _network.Workers.RunAsync(new Receiver(this, _subscription), _stopping.Token),
            _network.Workers.RunAsync(greeter, _stopping.Token));
    }

    /// <summary>Sends metrics of this peer to the others. Those that are invalid or have expired are refused, with a warning.</summary>
    public void Publish(IEnumerable<Metric> metrics)
    {
        ArgumentNullException.ThrowIfNull(metrics);
        var messages = new List<ReadOnlyMemory<byte>>();

        // In a constant order, a frame differs from the last one in few bytes.
        foreach (var metric in metrics.OrderBy(static metric => metric.Name, StringComparer.Ordinal))
        {
            if (metric.IsDiscarded(Now))
            {
                PeeringLog.MetricNotPublished(_logger, metric.Name);
                continue;
            }

            PeeringLog.PublishingMetric(_logger, metric.Peer, metric.Name, metric.Value);

            // Kept when it could be sent: what is too large for a message once is so every time.
            if (TryEncode(metric, messages) && metric.Peer == _network.Host.Id)
            {
                lock (_lock)
                    _own[metric.Name] = metric;
            }
        }

        _network.Gossip.PublishAll(PubsubTopics.Metrics, messages);
    }

    /// <summary>Sends again what still holds of this peer's metrics.</summary>
    public void Repeat()
    {
        Metric[] own;
        lock (_lock)
            own = [.. _own.Values.Where(m => !m.IsDiscarded(Now))];
        var messages = new List<ReadOnlyMemory<byte>>();
        foreach (var metric in own)
            TryEncode(metric, messages);
        _network.Gossip.PublishAll(PubsubTopics.Metrics, messages);
    }

    /// <summary>Adds a ping for a connected peer, valid for a limited time and on this peer only, unless the peer has published one.</summary>
    public void AddTemporaryPing(PeerId peer, TimeSpan life)
    {
        var now = Now;
        var ping = new Metric
        {
            Name = "ping", Peer = peer, Valid = true, Expire = now.Add(GoDuration.FromTimeSpan(life)).UnixNanoseconds, ReceivedAt = now.UnixNanoseconds,
        };
        lock (_lock)
        {
            if (_latest.TryAdd(ping))
                Notify([ping]);
        }
    }

    /// <summary>Returns the valid metrics of other peers, then each new one. A slow reader misses the oldest.</summary>
    public MetricSubscription Read()
    {
        var channel = Channel.CreateBounded<IReadOnlyList<Metric>>(
            new BoundedChannelOptions(ReaderBacklog) { FullMode = BoundedChannelFullMode.DropOldest },
            dropped => PeeringLog.MetricsDropped(_logger, dropped.Count));
        lock (_lock)
        {
            foreach (var chunk in _latest.LatestOfOthers(_network.Host.Id).Chunk(MaxBatchSize))
                channel.Writer.TryWrite(chunk);
            _readers.Add(channel.Writer);
            if (_stopping.IsCancellationRequested)
                channel.Writer.TryComplete();
        }

        return new MetricSubscription(channel.Reader, () =>
        {
            lock (_lock)
                _readers.Remove(channel.Writer);
        });
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        _network.Gossip.PeerJoined -= OnPeerSubscribed;
        await _stopping.CancelAsync();
        _subscription?.Dispose();
        await _running;
        lock (_lock)
        {
            foreach (var reader in _readers)
                reader.TryComplete();
        }
    }

    private void OnPeerSubscribed(string topic, PeerId peer)
    {
        if (topic == PubsubTopics.Metrics)
            _newcomers.Set();
    }

    private bool TryEncode(Metric metric, List<ReadOnlyMemory<byte>> messages)
    {
        var data = new ArrayBufferWriter<byte>(256);
        MetricCodec.Write(new MsgpackWriter(data), metric with { ReceivedAt = 0 });
        if (data.WrittenCount > _network.Gossip.MaxDataLength)
        {
            PeeringLog.MetricTooLarge(_logger, metric.Name, $"a message has at most {_network.Gossip.MaxDataLength} bytes");
            return false;
        }

        messages.Add(data.WrittenMemory);
        return true;
    }

    /// <summary>An answer has two steps: the first waits for further new peers, and the second sends.</summary>
    private Task<Pace> SendToNewPeersAsync(CancellationToken cancellationToken)
    {
        _isGathering = !_isGathering;
        if (_isGathering)
            return Task.FromResult(Pace.After(NewPeerDelay));
        _newcomers.Reset();
        Repeat();
        return Task.FromResult(Pace.Idle.NotBefore(NewPeerInterval));
    }

    private void ReceiveBatch(PubsubSubscription subscription)
    {
        var batch = new List<Metric>();
        while (batch.Count < MaxBatchSize && subscription.Messages.TryRead(out var message))
        {
            if (Decode(message) is not { } metric)
                continue;
            PeeringLog.MetricReceived(_logger, metric.Peer, metric.Name, metric.Value);
            batch.Add(metric);
        }

        if (batch.Count == 0)
            return;
        lock (_lock)
        {
            _latest.Update(batch, []);
            Notify(batch);
        }
    }

    private Metric? Decode(PubsubMessage message)
    {
        // Skip own messages: the monitor has these metrics already.
        var self = _network.Host.Id;
        if (message.From.Span.SequenceEqual(self.Bytes))
            return null;
        try
        {
            var metric = MetricCodec.ReadGossip(message.Data.Span);
            if (metric.Validate() is { } error)
            {
                // The monitor would reject the whole batch.
                PeeringLog.MetricNotRead(_logger, error);
                return null;
            }

            // No other peer may publish metrics of this one.
            if (metric.Peer == self)
                return null;
            if (!PeerId.TryFromBytes(message.From.Span, out var signer, out _) || (signer != metric.Peer && !_isTrusted(signer)))
            {
                PeeringLog.MetricNotRead(_logger, $"{signer} is not trusted to publish metrics of {metric.Peer}");
                return null;
            }

            metric = _clocks.Correct(metric);
            return metric.IsDiscarded(Now) ? null : metric with { ReceivedAt = Now.UnixNanoseconds };
        }
        catch (MsgpackException e)
        {
            PeeringLog.MetricNotRead(_logger, e.Message);
            return null;
        }
    }

    private void Notify(IReadOnlyList<Metric> metrics)
    {
        foreach (var reader in _readers)
            reader.TryWrite(metrics);
    }

    /// <summary>Takes one batch of messages from the topic in each step.</summary>
    private sealed class Receiver(MetricGossip gossip, PubsubSubscription subscription) : IWorker
    {
        public string Name => "metric-receiver";

        /// <summary>A message that makes a step fail is gone, and the metrics behind it must not expire meanwhile.</summary>
        public TimeSpan RetryDelay => TimeSpan.Zero;

        public Task<Pace> StepAsync(CancellationToken cancellationToken)
        {
            gossip.ReceiveBatch(subscription);
            return Task.FromResult(subscription.Messages.Completion.IsCompleted ? Pace.Done : Pace.Idle);
        }

        public Task WaitAsync(CancellationToken cancellationToken) => subscription.Messages.WaitToReadAsync(cancellationToken).AsTask();
    }
}

/// <summary>The metrics of others for one reader, until disposed.</summary>
public sealed class MetricSubscription(ChannelReader<IReadOnlyList<Metric>> batches, Action ended) : IDisposable
{
    /// <summary>In the order of their arrival; ends when the peer stops.</summary>
    public ChannelReader<IReadOnlyList<Metric>> Batches { get; } = batches;

    /// <inheritdoc/>
    public void Dispose() => ended();
}
