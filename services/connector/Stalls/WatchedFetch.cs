using KuboRpc;

namespace Cluster.Connector.Stalls;

/// <summary>Joins the progress of the IPFS daemon with that of the blocks which other peers supply. Thread-safe.</summary>
/// <param name="next">Receives the joined progress.</param>
/// <param name="onArrival">Called when the IPFS daemon has fetched blocks.</param>
/// <param name="timeProvider">The clock.</param>
internal sealed class WatchedFetch(IProgress<KuboPinProgress>? next, Action onArrival, TimeProvider timeProvider)
    : IProgress<KuboPinProgress>
{
    private readonly Lock _lock = new();
    private long _progressAt = timeProvider.GetTimestamp();
    private KuboPinProgress _fetched;
    private (long Blocks, long Bytes) _supplied;
    private volatile KuboFetchHelp _help;

    public KuboFetchHelp Help => _help;

    /// <summary>The time since the last progress.</summary>
    public TimeSpan IdleTime => timeProvider.GetElapsedTime(Volatile.Read(ref _progressAt));

    public void Report(KuboPinProgress value)
    {
        // A pin also counts the blocks that were supplied, which say nothing about the link of the IPFS daemon.
        if (value.HasBlocks && _help != KuboFetchHelp.BlocksSupplied)
            onArrival();
        lock (_lock)
        {
            _fetched = value;
            Send();
        }
    }

    public void AddSupplied(int bytes)
    {
        lock (_lock)
        {
            _help = KuboFetchHelp.BlocksSupplied;
            _supplied = (_supplied.Blocks + 1, _supplied.Bytes + bytes);
            Send();
        }
    }

    public void MarkReconnected()
    {
        lock (_lock)
            _help = _help == KuboFetchHelp.None ? KuboFetchHelp.Reconnected : _help;
    }

    /// <summary>Reports the count of the IPFS daemon alone, because the tracker takes the last report for the size of the copy.</summary>
    public void Complete()
    {
        lock (_lock)
        {
            _supplied = default;
            if (_help != KuboFetchHelp.None)
                Send();
        }
    }

    // The IPFS daemon also counts supplied blocks when it reaches them, so a sum would charge them twice.
    private void Send()
    {
        Volatile.Write(ref _progressAt, timeProvider.GetTimestamp());
        var (nodes, bytes) = (Math.Max(_fetched.Nodes, _supplied.Blocks), Math.Max(_fetched.Bytes, _supplied.Bytes));
        next?.Report(_fetched with { Nodes = nodes, Bytes = bytes, Help = _help });
    }
}
