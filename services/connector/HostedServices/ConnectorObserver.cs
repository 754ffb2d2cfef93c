using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging;

namespace Cluster.Connector.HostedServices;

/// <summary>Counts and logs the client's calls, and signals when the informers are due.</summary>
public sealed class ConnectorObserver : KuboObserver
{
    /// <summary>Maximum number of different errors that are logged while the IPFS daemon does not respond.</summary>
    private const int MaxLoggedErrors = 1000;

    private readonly ILogger _logger;
    private readonly Counter<long> _pinAdds;
    private readonly Counter<long> _pinAddErrors;
    private readonly Counter<long> _blockStreams;
    private readonly Counter<long> _blocks;
    private readonly Counter<long> _blockBytes;
    private readonly Counter<long> _blockErrors;
    private readonly Counter<long> _requests;
    private readonly Histogram<double> _latency;
    private readonly Histogram<long> _sent;
    private readonly Histogram<long> _received;
    private readonly int _triggerInterval;
    // Errors that were logged since the last response. While the IPFS daemon is down, the same requests fail every second.
    private readonly ConcurrentDictionary<string, bool> _logged = new(StringComparer.Ordinal);
    private ulong _unpins;
    private long _pins;
    private int _sinceTrigger;

    /// <param name="meter">Creates the instruments.</param>
    /// <param name="triggerInterval">Number of changes of the IPFS daemon's content after which informers are due; 0 for never.</param>
    /// <param name="logger">Facility <c>ipfshttp</c>.</param>
    public ConnectorObserver(Meter meter, int triggerInterval, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(meter);
        _logger = logger;
        _triggerInterval = triggerInterval;
        _pinAdds = meter.CreateCounter<long>("ipfscluster_pins_pin_add", description: "Total number of IPFS pin requests");
        _pinAddErrors = meter.CreateCounter<long>("ipfscluster_pins_pin_add_errors", description: "Total number of failed pin requests");
        _blockStreams = meter.CreateCounter<long>("ipfscluster_blocks_put", description: "Total number of blocks/put requests");
        _blocks = meter.CreateCounter<long>("ipfscluster_blocks_added", description: "Total number of blocks added");
        _blockBytes = meter.CreateCounter<long>("ipfscluster_blocks_added_size", description: "Total size of blocks added in bytes");
        _blockErrors = meter.CreateCounter<long>("ipfscluster_blocks_put_errors", description: "Total number of block/put errors");
        const string http = "ipfscluster_opencensus_io_http_client_";
        _requests = meter.CreateCounter<long>(http + "completed_count", null, "Count of completed requests, by HTTP method and response status", []);
        _latency = meter.CreateHistogram<double>(http + "roundtrip_latency", "ms", "End-to-end latency, by HTTP method and response status");
        _sent = meter.CreateHistogram<long>(http + "sent_bytes", "By", "Bytes sent in request bodies, by HTTP method and response status");
        _received = meter.CreateHistogram<long>(http + "received_bytes", "By", "Bytes received in response bodies, by HTTP method and response status");
        meter.CreateObservableGauge("ipfscluster_pins_ipfs_pins", () => Volatile.Read(ref _pins), description: "Number of items pinned on IPFS");
    }

    /// <summary>Raised when the informers are due.</summary>
    public event Action? InformersDue;

    /// <summary>Sets the number of recursive pins after a complete listing.</summary>
    public void Listed(long pins) => Volatile.Write(ref _pins, pins);

    /// <summary>Number of pins that this process has removed from the IPFS daemon.</summary>
    public ulong Unpins => Interlocked.Read(ref _unpins);

    /// <summary>Logs a swarm connection of the IPFS daemon.</summary>
    public void SwarmConnected(string address) => ConnectorLog.Connected(_logger, address);

    /// <summary>Logs a failed one. Most IPFS daemons announce some addresses that are not reachable from everywhere.</summary>
    public override void SwarmConnectFailed(KuboException failure) => ConnectorLog.NotConnected(_logger, failure.Message);

    /// <inheritdoc/>
    public override void Posting(string target) => ConnectorLog.Posting(_logger, target);

    /// <inheritdoc/>
    public override void PostFailed(KuboException failure)
    {
        ArgumentNullException.ThrowIfNull(failure);
        if (_logged.Count < MaxLoggedErrors && _logged.TryAdd(failure.Message, true))
            ConnectorLog.PostFailed(_logger, failure.Message);
    }

    /// <inheritdoc/>
    public override void Completed(int status, TimeSpan duration, long sent, long received)
    {
        if (!_logged.IsEmpty)
            _logged.Clear();
        if (!_requests.Enabled)
            return;
        var method = KeyValuePair.Create<string, object?>("http_client_method", "POST");
        var result = KeyValuePair.Create<string, object?>("http_client_status", status);
        _requests.Add(1, method, result);
        _latency.Record(duration.TotalMilliseconds, method, result);
        _sent.Record(sent, method, result);
        _received.Record(received, method, result);
    }

    /// <inheritdoc/>
    public override void PinStarted() => Changed();

    /// <inheritdoc/>
    public override void PinEnded() => Changed();

    /// <inheritdoc/>
    public override void PinAddSent() => _pinAdds.Add(1);

    /// <inheritdoc/>
    public override void PinAddFailed() => _pinAddErrors.Add(1);

    /// <inheritdoc/>
    public override void Pinned(KuboPinRequest request, KuboPinOutcome outcome)
    {
        ArgumentNullException.ThrowIfNull(request);
        Interlocked.Increment(ref _pins);
        if (outcome == KuboPinOutcome.Updated)
            ConnectorLog.Updated(_logger, request.UpdateFrom, request.Cid);
        else
            ConnectorLog.Pinned(_logger, request.Cid);
    }

    /// <inheritdoc/>
    public override void PinRemoved() => Interlocked.Increment(ref _unpins);

    /// <inheritdoc/>
    public override void Unpinned(Cid cid)
    {
        Interlocked.Decrement(ref _pins);
        ConnectorLog.Unpinned(_logger, cid);
    }

    /// <inheritdoc/>
    public override void BlockStreamOpened()
    {
        ConnectorLog.StreamingBlocks(_logger);
        _blockStreams.Add(1);
    }

    /// <inheritdoc/>
    public override void BlockWritten(int bytes) => BlocksWritten(1, bytes);

    /// <summary>Counts blocks that were stored together.</summary>
    public void BlocksWritten(long count, long bytes)
    {
        _blocks.Add(count);
        _blockBytes.Add(bytes);
    }

    /// <inheritdoc/>
    public override void BlockStreamFailed() => _blockErrors.Add(1);

    /// <inheritdoc/>
    public override void BlockStreamEnded() => Changed();

    /// <inheritdoc/>
    public override void RepoGcEnded() => InformersDue?.Invoke();

    private void Changed()
    {
        if (_triggerInterval <= 0 || Interlocked.Increment(ref _sinceTrigger) < _triggerInterval)
            return;
        Interlocked.Exchange(ref _sinceTrigger, 0);
        InformersDue?.Invoke();
    }
}
