namespace Cluster.Consensus.Events;

/// <summary>Signals an idle observer that there is work. Thread-safe.</summary>
internal sealed class StepSignal
{
    private volatile TaskCompletionSource _source = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task WhenSet => _source.Task;

    public void Set() => _source.TrySetResult();

    /// <summary>Forgets earlier signals. Call it before looking for work.</summary>
    public void Reset() => _source = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
