namespace Cluster.Consensus.CrdtReplication;

/// <summary>The first merge of another peer's heads after the start. Until then the replica may be as old as a backup.</summary>
internal sealed class CrdtCatchUp
{
    /// <summary>Time for reading the peerstore and for being dialled.</summary>
    private static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Further time for known peers to send their heads. A peer that is cut off goes on alone.</summary>
    private static readonly TimeSpan HeadsTimeout = TimeSpan.FromSeconds(4);

    private readonly TaskCompletionSource _headsReceived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isFetching;

    /// <param name="isEmpty">Whether the replica is empty. It then has nothing outdated, and receives the newest changes first.</param>
    internal CrdtCatchUp(bool isEmpty)
    {
        if (isEmpty)
            _completed.SetResult();
    }

    /// <summary>Whether nodes or a state were awaited at the last write. Thread-safe.</summary>
    internal bool IsFetching => _isFetching;

    /// <summary>Handles a committed write. Called by one thread at a time.</summary>
    internal void OnWritten(List<CrdtInput> inputs, bool isFetching)
    {
        _isFetching = isFetching;
        if (_completed.Task.IsCompleted)
            return;

        // Gossipsub also delivers the broadcasts of this peer, which say nothing about the others.
        if (inputs.Exists(static input => input is CrdtInput.HeadsReceived { IsOwn: false }))
            _headsReceived.TrySetResult();
        if (_headsReceived.Task.IsCompleted && !isFetching)
            _completed.TrySetResult();
    }

    /// <summary>Waits until received heads are merged with their ancestors, or none have arrived in time. Thread-safe.</summary>
    internal async Task WaitAsync(Func<bool> knowsPeers, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        if (_completed.Task.IsCompleted)
            return;
        await await Task.WhenAny(_headsReceived.Task, Task.Delay(DiscoveryTimeout, timeProvider, cancellationToken));
        if (knowsPeers())
            await await Task.WhenAny(_headsReceived.Task, Task.Delay(HeadsTimeout, timeProvider, cancellationToken));
        if (!_headsReceived.Task.IsCompleted)
            _completed.TrySetResult();
        await _completed.Task.WaitAsync(cancellationToken);
    }
}
