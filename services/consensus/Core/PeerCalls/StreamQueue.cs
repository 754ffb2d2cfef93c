using Libp2p;

namespace Cluster.Consensus.PeerCalls;

/// <summary>Makes callers wait for their turn, so that another peer need not reject streams above its limit. Thread-safe.</summary>
internal sealed class StreamQueue(TimeProvider time)
{
    /// <summary>The number of calls of one method that may wait for one peer.</summary>
    internal const int MaxWaiting = 4096;

    private readonly Lock _lock = new();
    private readonly Dictionary<(PeerId Peer, string Protocol), Lane> _lanes = [];

    /// <summary>
    /// Returns the number of calls that run at a time. The other peer counts a stream slightly longer than the caller does, so a quarter
    /// of its limit stays free.
    /// </summary>
    public static int GetConcurrency(PeerMethod method) => Math.Max(1, method.MaxStreamsPerPeer * 3 / 4);

    /// <summary>Waits for a turn, which lasts until the result is disposed.</summary>
    /// <exception cref="ClusterException">The queue is full, or the turn did not come within the method's time limit.</exception>
    public async Task<Turn> EnterAsync(PeerId peer, PeerMethod method, CancellationToken cancellationToken)
    {
        var key = (peer, method.Protocol);
        var lane = Join(key, GetConcurrency(method));
        try
        {
            // A transfer waits for as long as those before it move.
            using var limit = new CallLimit(method, time, cancellationToken);
            limit.Watch?.Follow(null, () => lane.Responses);
            await lane.Turns.WaitAsync(limit.Token);
            return new Turn(this, key, lane);
        }
        catch (OperationCanceledException)
        {
            Leave(key, lane);
            cancellationToken.ThrowIfCancellationRequested();
            throw PeerError.Busy.ToException();
        }
    }

    private Lane Join((PeerId, string) key, int concurrency)
    {
        lock (_lock)
        {
            if (!_lanes.TryGetValue(key, out var lane))
                _lanes[key] = lane = new Lane(new SemaphoreSlim(concurrency));
            if (lane.Calls >= concurrency + MaxWaiting)
                throw PeerError.Busy.ToException();
            lane.Calls++;
            return lane;
        }
    }

    private void Leave((PeerId, string) key, Lane lane)
    {
        lock (_lock)
        {
            if (--lane.Calls == 0)
                _lanes.Remove(key);
        }
    }

    internal sealed class Lane(SemaphoreSlim turns)
    {
        private long _responses;

        public SemaphoreSlim Turns => turns;

        /// <summary>The calls that run or wait.</summary>
        public int Calls { get; set; }

        public long Responses => Volatile.Read(ref _responses);

        public void CountResponse() => Interlocked.Increment(ref _responses);
    }

    internal sealed class Turn(StreamQueue queue, (PeerId, string) key, Lane lane) : IDisposable
    {
        /// <summary>Records that the call has received a response.</summary>
        public void Advance() => lane.CountResponse();

        public void Dispose()
        {
            lane.Turns.Release();
            queue.Leave(key, lane);
        }
    }
}
