using Cluster.CommandLine;

namespace Cluster.Ctl.Output;

/// <summary>Tells the user that a command is still waiting for one answer of the peer, which can take minutes on a broken link.</summary>
internal static class SlowAnswer
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(20);

    /// <summary>Returns the answer, and until then writes notes to standard error. It writes none beside JSON.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="answer">The running call.</param>
    /// <param name="subject">What is awaited, as the object of "waiting for".</param>
    /// <param name="bar">A progress bar that has to make way for a note.</param>
    public static Task<T> WaitAsync<T>(Invocation invocation, Task<T> answer, string subject, ProgressBar? bar = null)
    {
        var context = CtlContext.Get(invocation);
        return context.Json ? answer : WaitAsync(answer, NoteAsync, context.Clock);

        async Task NoteAsync(TimeSpan waited)
        {
            bar?.Clear();
            await invocation.NoteAsync(
                $"still waiting for {subject} after {(long)waited.TotalSeconds} s. If a peer is slow or cut off, \"health\" names it.");
            await invocation.Error.FlushAsync();
        }
    }

    /// <summary>Returns the answer, and until then reports at intervals how long the wait has lasted.</summary>
    public static async Task<T> WaitAsync<T>(Task<T> answer, Func<TimeSpan, Task> reportAsync, TimeProvider timeProvider)
    {
        var started = timeProvider.GetTimestamp();
        for (var delay = FirstDelay; ; delay = RepeatInterval)
        {
            await ((Task)answer).WaitAsync(delay, timeProvider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (answer.IsCompleted)
                return await answer;
            await reportAsync(timeProvider.GetElapsedTime(started));
        }
    }
}
