namespace Cluster.Hosting.Workers;

/// <summary>The state of a worker.</summary>
public enum WorkerState
{
    /// <summary>The service is not ready yet.</summary>
    Starting,

    /// <summary>A step is in progress.</summary>
    Running,

    /// <summary>The next step is not due yet.</summary>
    Idle,

    /// <summary>The last step that ended has thrown.</summary>
    Failing,

    /// <summary>The worker has finished, or the service is stopping.</summary>
    Stopped,
}

/// <summary>The state of a worker and the outcome of its steps since the process started.</summary>
/// <param name="Name">The <see cref="IWorker.Name"/>.</param>
public sealed record WorkerStatus(string Name)
{
    public WorkerState State { get; init; }

    /// <summary>The end of the last successful step.</summary>
    public DateTimeOffset? LastSuccess { get; init; }

    /// <summary>The end of the last failed step.</summary>
    public DateTimeOffset? LastFailure { get; init; }

    /// <summary>The message of the last failed step. A later success keeps it.</summary>
    public string? LastError { get; init; }

    /// <summary>The number of steps that have failed since the last success.</summary>
    public int ConsecutiveFailures { get; init; }

    /// <summary>The number of all failed steps.</summary>
    public long Failures { get; init; }
}
