namespace Cluster.Hosting.Workers;

/// <summary>
/// Background work that is done in steps. The <see cref="WorkerRunner"/> owns the loop, so a worker starts no task of its own, does not
/// sleep between steps and does not catch its errors. A test can therefore run the steps of many workers in any order. Only a
/// <see cref="StreamWorker"/> has a task of its own, which reads its stream.
/// </summary>
public interface IWorker
{
    /// <summary>The <see cref="RetryDelay"/> of most workers.</summary>
    static TimeSpan DefaultRetryDelay => TimeSpan.FromSeconds(10);

    /// <summary>The name in the log, the metrics and <c>doctor</c>, such as <c>move-starter</c>. It is unique within a service.</summary>
    string Name { get; }

    /// <summary>Whether the first step of a registered worker waits until the service is ready.</summary>
    bool NeedsReadiness => true;

    /// <summary>The time at which the first step is due.</summary>
    Pace FirstStep => Pace.Busy;

    /// <summary>The pause after a step that has thrown.</summary>
    TimeSpan RetryDelay => DefaultRetryDelay;

    /// <summary>Does a bounded piece of work and returns when the next step is due. The steps of one worker never overlap.</summary>
    Task<Pace> StepAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Completes when there is new work, which ends a wait that the last step began with <see cref="Pace.Idle"/> or
    /// <see cref="Pace.IdleFor"/>. It must also complete for work that arrived during that step.
    /// </summary>
    Task WaitAsync(CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);
}
