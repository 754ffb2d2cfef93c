namespace Cluster.Consensus;

/// <summary>Whether the peer is ready, and what it is waiting for.</summary>
public sealed class Readiness
{
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string _waitingFor = "consensus";
    private volatile bool _isStopping;

    /// <summary>Becomes true once.</summary>
    public bool IsReady => _ready.Task.IsCompletedSuccessfully;

    /// <summary>Whether the service has begun to shut down.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>For people; empty when ready.</summary>
    public string WaitingFor => IsReady ? string.Empty : _waitingFor;

    /// <summary>Completes when ready.</summary>
    public Task WhenReady => _ready.Task;

    /// <summary>Sets what the peer is waiting for.</summary>
    public void SetWaitingFor(string what) => _waitingFor = what;

    /// <summary>Everything is there.</summary>
    public void SetReady() => _ready.TrySetResult();

    /// <summary>Notes that the service has begun to shut down.</summary>
    public void SetStopping() => _isStopping = true;
}
