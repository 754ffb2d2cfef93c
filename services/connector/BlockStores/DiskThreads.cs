namespace Cluster.Connector.BlockStores;

/// <summary>
/// Runs work that waits for a disk on threads of its own. On the thread pool, a slow disk would hold up every call of the process. The
/// threads start when they are needed, and end when they have been idle for a while. Thread-safe.
/// </summary>
internal sealed class DiskThreads(int maxThreads) : TaskScheduler
{
    private const TaskCreationOptions Options =
        TaskCreationOptions.RunContinuationsAsynchronously | TaskCreationOptions.HideScheduler | TaskCreationOptions.DenyChildAttach;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    /// <summary>It is also the lock. Each caller waits for its work, which bounds the queue.</summary>
    private readonly Queue<Task> _queue = new();

    private int _threads;
    private int _idle;

    public override int MaximumConcurrencyLevel => maxThreads;

    /// <summary>Runs some work in the order of its arrival. The token cancels it only until it has begun.</summary>
    public Task RunAsync(Action work, CancellationToken cancellationToken) => Task.Factory.StartNew(work, cancellationToken, Options, this);

    protected override void QueueTask(Task task)
    {
        lock (_queue)
        {
            _queue.Enqueue(task);
            Monitor.Pulse(_queue);
            if (_queue.Count <= _idle || _threads == maxThreads)
                return;
            new Thread(Work) { IsBackground = true, Name = "disk" }.UnsafeStart();
            _threads++;
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks()
    {
        lock (_queue)
            return [.. _queue];
    }

    private void Work()
    {
        while (Take() is { } task)
            TryExecuteTask(task);
    }

    private Task? Take()
    {
        lock (_queue)
        {
            _idle++;
            var isWanted = true;
            while (_queue.Count == 0 && isWanted)
                isWanted = Monitor.Wait(_queue, IdleTimeout);
            _idle--;
            if (_queue.TryDequeue(out var task))
                return task;
            _threads--;
            return null;
        }
    }
}
