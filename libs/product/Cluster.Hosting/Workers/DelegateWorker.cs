namespace Cluster.Hosting.Workers;

/// <summary>A worker whose step is a method of another class, for a class that has several workers or a larger job of its own.</summary>
public sealed class DelegateWorker(string name, Func<CancellationToken, Task<Pace>> step) : IWorker
{
    /// <inheritdoc/>
    public string Name => name;

    /// <inheritdoc/>
    public Pace FirstStep { get; init; } = Pace.Busy;

    /// <inheritdoc/>
    public TimeSpan RetryDelay { get; init; } = IWorker.DefaultRetryDelay;

    /// <summary>Ends an idle wait while it is set. The step resets it before it looks for work.</summary>
    public Signal Due { get; init; } = new();

    /// <inheritdoc/>
    public Task<Pace> StepAsync(CancellationToken cancellationToken) => step(cancellationToken);

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => Due.WhenSet.WaitAsync(cancellationToken);
}
