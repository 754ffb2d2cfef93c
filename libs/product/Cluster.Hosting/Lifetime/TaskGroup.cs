namespace Cluster.Hosting.Lifetime;

/// <summary>Runs the background tasks of a service.</summary>
public static class TaskGroup
{
    /// <summary>
    /// Runs the tasks concurrently. The first failure cancels the others and is rethrown, so that the service exits and is restarted instead of running
    /// incompletely. A task that returns has completed.
    /// </summary>
    public static async Task RunAsync(IEnumerable<Func<CancellationToken, Task>> loops, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(loops);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = loops.Select(loop => StartAsync(loop, ending.Token)).ToList();
        var all = Task.WhenAll(running);
        Task? failed = null;
        while (failed is null && running.Count > 0)
        {
            var ended = await Task.WhenAny(running);
            running.Remove(ended);
            if (!ended.IsCompletedSuccessfully)
                failed = ended;
        }

        await ending.CancelAsync();
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (failed is not null)
            await failed;
    }

    /// <summary>Starts a task; turns a synchronous exception into a failed task.</summary>
    private static async Task StartAsync(Func<CancellationToken, Task> loop, CancellationToken cancellationToken) => await loop(cancellationToken);
}
