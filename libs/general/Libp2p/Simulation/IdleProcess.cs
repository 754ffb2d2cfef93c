using System.Diagnostics;

namespace Libp2p.Simulation;

/// <summary>Asks the operating system whether any other thread of this process can run.</summary>
internal static class IdleProcess
{
    private const string ThreadsFolder = "/proc/self/task";

    /// <summary>The limit is not real time, because that would pass on a busy machine while the work makes no progress.</summary>
    private static readonly TimeSpan MaxProcessorTime = TimeSpan.FromSeconds(10);

    /// <summary>Completes when no work is queued and only the calling thread can run, or when the process never rests.</summary>
    public static async Task WaitAsync()
    {
        var limit = Environment.CpuUsage.TotalTime + MaxProcessorTime;

        // The threads are read one after another, so work can pass from an unread thread to one that was read. A second look finds it.
        while (!(IsIdle() && IsIdle()) && Environment.CpuUsage.TotalTime < limit)
            await Task.Delay(1);
    }

    private static bool IsIdle()
    {
        var completed = ThreadPool.CompletedWorkItemCount;
        return ThreadPool.PendingWorkItemCount == 0
            && CountWorkingThreads() <= 1
            && ThreadPool.PendingWorkItemCount == 0
            && ThreadPool.CompletedWorkItemCount == completed;
    }

    private static int CountWorkingThreads()
    {
        if (OperatingSystem.IsLinux())
            return Directory.EnumerateDirectories(ThreadsFolder).Count(IsWorking);
        using var process = Process.GetCurrentProcess();
        return process.Threads.Cast<ProcessThread>().Count(static thread => thread.ThreadState
            is System.Diagnostics.ThreadState.Running or System.Diagnostics.ThreadState.Ready or System.Diagnostics.ThreadState.Standby);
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
