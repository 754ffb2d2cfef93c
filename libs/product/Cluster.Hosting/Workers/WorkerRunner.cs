using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Workers;

/// <summary>
/// Runs the workers of a service side by side. It paces the steps, logs and repeats those that fail, and keeps the status of each worker.
/// Thread-safe.
/// </summary>
/// <param name="isExpected">Tells failures such as an absent peer from bugs, which are logged with their stack.</param>
/// <param name="time">The clock for all pauses.</param>
/// <param name="logger">Receives the failures.</param>
public sealed partial class WorkerRunner(Func<Exception, bool> isExpected, TimeProvider time, ILogger logger)
{
    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = [];

    /// <summary>Returns the status of each worker.</summary>
    public IReadOnlyList<WorkerStatus> GetStatuses()
    {
        lock (_lock)
            return _entries.ConvertAll(static entry => entry.Status);
    }

    /// <summary>
    /// Runs a worker whose life belongs to the caller, such as that of one webhook. It starts at once, and has a status until it ends.
    /// </summary>
    /// <returns>A task that succeeds when the worker is done, or when it has been cancelled and its last step has ended.</returns>
    public async Task RunAsync(IWorker worker, CancellationToken cancellationToken)
    {
        var entry = Add(worker);
        await StartLoop(entry, Task.CompletedTask, cancellationToken).ConfigureAwait(false);
        lock (_lock)
            _entries.Remove(entry);
    }

    /// <summary>Runs a worker of the <see cref="WorkerHost"/>, whose status stays after its end.</summary>
    internal Task RunRegisteredAsync(IWorker worker, Task ready, CancellationToken cancellationToken) =>
        StartLoop(Add(worker), worker.NeedsReadiness ? ready : Task.CompletedTask, cancellationToken);

    [LoggerMessage(9501, LogLevel.Warning, "the worker {Name} failed and will try again: {Reason}")]
    private static partial void StepFailed(ILogger logger, string name, string reason);

    [LoggerMessage(9502, LogLevel.Error, "the worker {Name} failed unexpectedly and will try again")]
    private static partial void StepCrashed(ILogger logger, Exception exception, string name);

    /// <summary>Returns the reason for operators. While the worker is not being stopped, only a time limit cancels its calls.</summary>
    private static string Describe(Exception error) => error switch
    {
        OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled or StatusCode.DeadlineExceeded } =>
            "a call got no response in time",
        RpcException { Status.Detail: { Length: > 0 } detail } => detail,
        _ => error.Message,
    };

    private Entry Add(IWorker worker)
    {
        var entry = new Entry(worker);
        lock (_lock)
            _entries.Add(entry);
        return entry;
    }

    // The caller may hold a lock, so no code of the worker runs on its thread.
    private Task StartLoop(Entry entry, Task ready, CancellationToken stoppingToken) =>
        Task.Run(() => LoopAsync(entry, ready, stoppingToken), CancellationToken.None);

    private async Task LoopAsync(Entry entry, Task ready, CancellationToken stoppingToken)
    {
        var worker = entry.Worker;
        await ready.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        entry.Enter(WorkerState.Idle);
        var pace = worker.FirstStep;
        while (pace != Pace.Done && !stoppingToken.IsCancellationRequested)
        {
            try
            {
                await pace.WaitAsync(worker, time, stoppingToken);

                // A worker whose steps complete synchronously must not keep the thread from the others.
                await Task.Yield();
                stoppingToken.ThrowIfCancellationRequested();
                entry.Enter(WorkerState.Running);
                pace = await worker.StepAsync(stoppingToken);
                entry.Succeed(time.GetUtcNow());
            }
            catch (Exception error) when (stoppingToken.IsCancellationRequested && IsExpected(error))
            {
                // The stop has interrupted the step, which is no failure of the worker.
                break;
            }
            catch (Exception error)
            {
                if (IsExpected(error))
                    StepFailed(logger, worker.Name, Describe(error));
                else
                    StepCrashed(logger, error, worker.Name);
                entry.Fail(Describe(error), time.GetUtcNow());
                pace = Pace.After(worker.RetryDelay);
            }
        }

        entry.Status = entry.Status with { State = WorkerState.Stopped };
    }

    private bool IsExpected(Exception error) => error is OperationCanceledException || isExpected(error);

    /// <summary>A worker with its status, which only the worker's loop replaces.</summary>
    private sealed class Entry(IWorker worker)
    {
        private volatile WorkerStatus _status = new(worker.Name);

        public IWorker Worker => worker;

        public WorkerStatus Status
        {
            get => _status;
            set => _status = value;
        }

        /// <summary>Changes the state, except that a worker stays failing until a step succeeds.</summary>
        public void Enter(WorkerState state)
        {
            if (Status.State != WorkerState.Failing)
                Status = Status with { State = state };
        }

        public void Succeed(DateTimeOffset now) =>
            Status = Status with { State = WorkerState.Idle, LastSuccess = now, ConsecutiveFailures = 0 };

        public void Fail(string message, DateTimeOffset now) => Status = Status with
        {
            State = WorkerState.Failing,
            LastFailure = now,
            LastError = message,
            ConsecutiveFailures = Status.ConsecutiveFailures + 1,
            Failures = Status.Failures + 1,
        };
    }
}
