using System.Diagnostics;
using Xunit;

namespace Cluster.Testing;

/// <summary>
/// Waits until this process has nothing left to compute, so that a test can move a fake clock without overtaking the tested code.
/// The kernel is asked which threads can run. A thread that waits for a core on a busy machine therefore still counts as working.
/// Tests that use this must not run beside others, because they would wait for those too.
/// </summary>
public static class IdleProcess
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    /// <summary>Completes when no work is queued and only the calling thread can run. Fails the test if that never happens.</summary>
    public static async Task WaitAsync()
    {
        // The threads are read one after another, so work can pass from an unread thread to one that was read. A second look finds it.
        for (var start = Stopwatch.GetTimestamp(); !(IsIdle() && IsIdle()); await Task.Delay(1))
            Assert.True(Stopwatch.GetElapsedTime(start) < MaxWait, $"the process did not become idle within {MaxWait}");
    }

    private static bool IsIdle()
    {
        var completed = ThreadPool.CompletedWorkItemCount;
        return ThreadPool.PendingWorkItemCount == 0
            && Directory.EnumerateDirectories("/proc/self/task").Count(IsWorking) == 1
            && ThreadPool.PendingWorkItemCount == 0
            && ThreadPool.CompletedWorkItemCount == completed;
    }

    private static bool IsWorking(string thread)
    {
        try
        {
            // The state follows the name, which is in parentheses. R is runnable, and D waits for the disk.
            var status = File.ReadAllText(Path.Combine(thread, "stat"));
            return status[status.LastIndexOf(')') + 2] is 'R' or 'D';
        }
        catch (IOException)
        {
            // The thread has ended.
            return false;
        }
    }
}
