namespace Cluster.Hosting.Lifetime;

/// <summary>Repeats blocking work on a thread of its own. That takes one wake-up each time, and a timer takes about ten.</summary>
public static class PeriodicThread
{
    /// <summary>Runs the work at once and after each pause. The task fails when the work throws, and is cancelled with the token.</summary>
    /// <remarks>Work that blocks indefinitely, as it may on a network file system, does not hold up the cancellation.</remarks>
    public static Task RunAsync(Action work, TimeSpan pause, CancellationToken cancellationToken)
    {
        var running = Task.Factory.StartNew(Repeat, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return running.WaitAsync(cancellationToken);

        void Repeat()
        {
            while (true)
            {
                work();
                cancellationToken.ThrowIfCancellationRequested();
                cancellationToken.WaitHandle.WaitOne(pause);
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }
}
