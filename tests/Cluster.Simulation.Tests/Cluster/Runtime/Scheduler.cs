using System.Reflection;
using Cluster.Hosting.Workers;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Runs ordinary asynchronous code in simulated time, in an order that depends on the seed alone.</summary>
/// <remarks>
/// The process has a thread pool of one thread, and the scheduler runs on it. The pool's queues therefore work in a fixed order, and
/// when they are empty nothing is running. Only then does the scheduler move the clock to the next event. The seed orders the events of
/// one instant. This needs no cooperation from the simulated code, as long as it takes its time from a <see cref="TimeProvider"/> and
/// starts no thread.
/// </remarks>
internal sealed class Scheduler(Random random)
{
    private const int MaxYieldsPerEvent = 100_000;

    private readonly PriorityQueue<Action, (TimeSpan Due, int Rank)> _events = new();

    /// <summary>The time since the start of the run.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The part of that time that has passed in leaps.</summary>
    public TimeSpan Skipped { get; private set; }

    /// <summary>The time in which the machines could work.</summary>
    public TimeSpan RunningTime => Now - Skipped;

    /// <summary>The number of events that have run.</summary>
    public long EventCount { get; private set; }

    /// <summary>Limits the thread pool of this process to one thread. Call it before anything uses the pool.</summary>
    public static void UseOneThread()
    {
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
            throw new InvalidOperationException("the size of the thread pool is fixed by the configuration of the runtime");
    }

    /// <summary>
    /// Makes <see cref="Random.Shared"/> repeatable on this thread. It has no public seed, and shuffles use it implicitly.
    /// </summary>
    public void SeedSharedRandom()
    {
        _ = Random.Shared.Next();
        var generator = Random.Shared.GetType().GetField("t_random", BindingFlags.NonPublic | BindingFlags.Static)?.GetValue(null)
            ?? throw new InvalidOperationException("this version of .NET keeps the state of Random.Shared elsewhere");
        foreach (var word in generator.GetType().GetFields(BindingFlags.NonPublic | BindingFlags.Instance).OrderBy(word => word.Name))
            word.SetValue(generator, (ulong)random.NextInt64());
    }

    /// <summary>Runs an action after a delay.</summary>
    public void Schedule(TimeSpan delay, Action action) => _events.Enqueue(action, (Now + delay, random.Next()));

    /// <summary>Moves the clock without running events, as if all machines were suspended. Those that fall due run late.</summary>
    public void Skip(TimeSpan time)
    {
        Now = Now + time;
        Skipped = Skipped + time;
    }

    /// <summary>Completes after some running time, so that a leap does not end the other faults and steps.</summary>
    public Task DelayAsync(TimeSpan delay)
    {
        var elapsed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var end = RunningTime + delay;
        Schedule(delay, Wake);
        return elapsed.Task;

        void Wake()
        {
            if (RunningTime < end)
                Schedule(end - RunningTime, Wake);
            else
                elapsed.SetResult();
        }
    }

    /// <summary>Completes when the thread pool has nothing left to do. The clock does not move.</summary>
    public static async ValueTask DrainAsync()
    {
        for (var yields = 0; ThreadPool.PendingWorkItemCount > 0; yields++)
        {
            if (yields == MaxYieldsPerEvent)
                throw new ViolationException($"a loop runs without ever waiting: {string.Join(", ", await ListQueuedWorkAsync())}");
            await Task.Yield();
        }
    }

    /// <summary>Runs events until a condition holds.</summary>
    public async Task RunUntilAsync(Func<bool> isDone)
    {
        while (true)
        {
            await DrainAsync();
            if (Timer.ActiveCount > 0)
                throw new ViolationException("some code waits for real time; give its delay or timeout the injected TimeProvider");
            if (isDone())
                return;
            if (!_events.TryDequeue(out var action, out var at))
                throw new ViolationException("everything waits, and no timer is set");
            Now = at.Due > Now ? at.Due : Now;
            EventCount++;
            action();
        }
    }

    /// <summary>Returns the methods that wait in the thread pool during a few turns, which it shows only to debuggers.</summary>
    private static async Task<HashSet<string>> ListQueuedWorkAsync()
    {
        var list = typeof(ThreadPool).GetMethod("GetQueuedWorkItems", BindingFlags.NonPublic | BindingFlags.Static);
        HashSet<string> methods = [];
        for (var turn = 0; turn < 20; turn++)
        {
            var items = list?.Invoke(null, null) as IEnumerable<object> ?? [];
            methods.UnionWith(items.Select(Describe));
            await Task.Yield();
        }

        return methods;

        // All workers run in the same method, so its variables must tell which one it is.
        static string Describe(object item)
        {
            const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
            var method = item.GetType().GetField("StateMachine", Any)?.GetValue(item);
            var worker = method?.GetType().GetFields(Any).Select(field => field.GetValue(method)).OfType<IWorker>().FirstOrDefault();
            return worker?.Name ?? $"{item.GetType().GenericTypeArguments.LastOrDefault() ?? item.GetType()}";
        }
    }
}
