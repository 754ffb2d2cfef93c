namespace Cluster.Consensus.Replication;

/// <summary>
/// Writes all pending operations with one synced write. Operations that arrive during a write form the next one; a single request is written immediately, because
/// its caller may wait for the answer before sending another one. Uses a dedicated thread for disk writes, so that they do not block the few threads of the thread pool.
/// </summary>
internal sealed class GroupCommit : IDisposable
{
    private readonly IGroupCommitWriter _writer;
    private readonly CommitBatchingOptions? _batching;
    private readonly string _closedError;
    private readonly Lock _lock = new();
    private readonly AutoResetEvent _work = new(false); // not a SemaphoreSlim, which spins before it waits and takes processor time from the producers
    private readonly Thread? _thread;
    private readonly Action _wake;
    private readonly CommitQueue _waiting;
    private bool _rung;
    private bool _closed;

    /// <param name="writer">The writer.</param>
    /// <param name="batching">Bound of the batches; null for the default.</param>
    /// <param name="queue">Limit of pending operations.</param>
    /// <param name="schedule">Runs the writes later, one at a time, in place of the dedicated thread. For simulated time.</param>
    internal GroupCommit(
        IGroupCommitWriter writer, CommitBatchingOptions? batching = null, CommitQueueOptions? queue = null,
        Action<Action>? schedule = null)
    {
        _writer = writer;
        _batching = batching;
        queue ??= CommitQueueOptions.Default;
        _closedError = queue.Closed;
        _waiting = new CommitQueue(queue, Math.Min(batching?.MaxItems ?? CommitQueue.DefaultMaxBatchItems, CommitQueue.DefaultMaxBatchItems));
        _wake = schedule is null ? () => _work.Set() : () => schedule(() => WritePending([]));
        if (schedule is not null)
            return;
        _thread = new Thread(Run) { Name = "commit", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Adds operations; completes with the sequence number of the state's last change when they are durable.</summary>
    /// <param name="operations">Operations to apply in order and atomically.</param>
    /// <param name="values">A prepared value for each, if the writer needs that.</param>
    /// <exception cref="ClusterException">Too many operations are pending, or the peer is stopping.</exception>
    internal Task<ulong> CommitAsync(IReadOnlyList<StateOperation> operations, IReadOnlyList<ReadOnlyMemory<byte>>? values = null)
    {
        if (operations.Count == 0)
            return Task.FromResult(_writer.Sequence);
        var request = new CommitRequest(operations, values);
        lock (_lock)
        {
            if (_closed)
                throw new ClusterException(ClusterErrorKind.Unavailable, _closedError);
            _waiting.Enqueue(request);

            // Under the lock: after closing, the signal may be disposed.
            if (_waiting.Count == 1)
                _wake();
        }

        return request.Result;
    }

    /// <summary>Requests a write even without operations. Does not block.</summary>
    internal void RequestCommit()
    {
        lock (_lock)
        {
            if (_rung || _closed)
                return;
            _rung = true;
            _wake();
        }
    }

    /// <summary>Writes the pending operations and stops. Blocks until then, also in concurrent calls.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            if (!_closed)
                _wake();
            _closed = true;
        }

        _thread?.Join();
        _work.Dispose();
    }

    private void Run()
    {
        var batch = new List<CommitRequest>();
        var toldShutdown = false;
        while (true)
        {
            _work.WaitOne();
            toldShutdown |= WritePending(batch);

            lock (_lock)
            {
                if (!_closed || _waiting.Count > 0)
                    continue;
            }

            if (!toldShutdown)
                _batching?.Committed(BatchCommitReason.Shutdown, 0);
            return;
        }
    }

    /// <summary>Writes until nothing is pending. Returns whether a write was one of the shutdown.</summary>
    private bool WritePending(List<CommitRequest> batch)
    {
        var toldShutdown = false;
        while (TryDequeueBatch(batch, out var reason))
        {
            var operations = batch.Sum(request => request.Operations.Count);
            Commit(batch);
            if (operations > 0)
                _batching?.Committed(reason, operations);
            toldShutdown |= reason == BatchCommitReason.Shutdown;
            _writer.OnCommitted();
        }

        return toldShutdown;
    }

    /// <summary>Removes the operations to write now; returns false if there are none.</summary>
    private bool TryDequeueBatch(List<CommitRequest> batch, out BatchCommitReason reason)
    {
        batch.Clear();
        lock (_lock)
        {
            var rung = _rung;
            _rung = false;
            var full = _waiting.Dequeue(batch);
            reason = full ? BatchCommitReason.Size : _closed ? BatchCommitReason.Shutdown : BatchCommitReason.Age;
            return rung || batch.Count > 0;
        }
    }

    private void Commit(List<CommitRequest> batch)
    {
        try
        {
            var sequence = _writer.Write(batch);
            foreach (var request in batch)
                request.Complete(sequence);
        }
        catch (Exception e)
        {
            // One request that cannot be written must not take the others with it.
            if (batch.Count > 1)
            {
                foreach (var request in batch.ToArray())
                    Commit([request]);
                return;
            }

            batch.ForEach(request => request.Fail(e));
        }
    }
}
