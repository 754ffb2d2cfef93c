using Cluster.Contracts.V1;

namespace Cluster.Gateway.Content.Holders;

/// <summary>The first peer that delivered, with what it opened, or neither. It also has the failures of the other peers.</summary>
internal sealed record RaceResult<T>(ContentHolder? Holder, T? Value, IReadOnlyList<HolderException> Failures)
    where T : class;

/// <summary>
/// Asks holders in turn. The next one starts when one fails, or has not delivered within a second. The race has no time limit, because a
/// slow holder may be the only one: each attempt must have a watch that ends it when its holder is silent. Thread-safe.
/// </summary>
internal sealed class HolderRace(HolderOrder order, TimeProvider timeProvider)
{
    public static readonly TimeSpan NextHolderDelay = TimeSpan.FromSeconds(1);

    /// <summary>Returns as soon as one attempt succeeds. The others are cancelled, and whatever they still open is disposed.</summary>
    /// <param name="holders">The peers in the order of preference.</param>
    /// <param name="openAsync">Makes an attempt, which may throw a <see cref="HolderException"/>. Only losers are cancelled.</param>
    /// <param name="cancellationToken">Cancels the race.</param>
    public async Task<RaceResult<T>> RunAsync<T>(
        IReadOnlyList<ContentHolder> holders,
        Func<ContentHolder, CancellationToken, Task<T>> openAsync,
        CancellationToken cancellationToken)
        where T : class, IDisposable
    {
        var waiting = new Queue<ContentHolder>(order.Sort(holders.Where(static holder => !holder.Offline)));
        var running = new List<(ContentHolder Holder, Task<T> Task, CancellationTokenSource Ended)>();
        List<HolderException> failures =
            [.. holders.Where(static holder => holder.Offline).Select(holder => new HolderException(holder, default, "is offline"))];
        try
        {
            while (waiting.Count + running.Count > 0)
            {
                if (waiting.TryDequeue(out var next))
                {
                    var ended = new CancellationTokenSource();
                    running.Add((next, openAsync(next, ended.Token), ended));
                }

                Task any = Task.WhenAny(running.Select(static attempt => attempt.Task));
                var delay = waiting.Count > 0 ? NextHolderDelay : Timeout.InfiniteTimeSpan;
                await any.WaitAsync(delay, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                var index = running.FindIndex(static attempt => attempt.Task.IsCompleted);
                if (index < 0)
                    continue;
                var (holder, task, _) = running[index];
                running.RemoveAt(index);
                try
                {
                    var value = await task;

                    // Those that started earlier have been overtaken, and the next readers should not wait for them again.
                    running[..index].ForEach(attempt => order.MarkFailed(attempt.Holder));
                    return new(holder, value, failures);
                }
                catch (HolderException failure)
                {
                    failures.Add(failure);
                    if (failure.Fault == HolderFault.Unavailable)
                        order.MarkFailed(failure.Holder);
                }
            }

            return new(null, null, failures);
        }
        finally
        {
            foreach (var (_, task, ended) in running)
                _ = AbandonAsync(task, ended);
        }
    }

    private static async Task AbandonAsync<T>(Task<T> attempt, CancellationTokenSource ended)
        where T : IDisposable
    {
        await ended.CancelAsync();
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempt.IsCompletedSuccessfully)
            (await attempt).Dispose();
    }
}
