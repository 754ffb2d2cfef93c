using Libp2p.Transfers;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Counts the entries and pinsets that this peer sends and receives. A wait for the leader, for a majority or for the log goes on as long
/// as they move, because it may be behind them on a slow link. Thread-safe.
/// </summary>
internal sealed class RaftProgress(TimeProvider timeProvider)
{
    // Heartbeats and votes are smaller. They go on without end, and must not prolong a wait.
    private const int MinBytes = 1024;

    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Records one read or write.</summary>
    public void Add(int bytes)
    {
        if (bytes >= MinBytes)
            Interlocked.Add(ref _bytes, bytes);
    }

    /// <summary>Starts a watch that ends a wait when nothing has moved for some time.</summary>
    public TransferWatch Watch(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var watch = new TransferWatch(null, timeProvider, cancellationToken) { StuckTimeout = timeout };
        watch.Follow(null, () => Bytes);
        return watch;
    }
}
