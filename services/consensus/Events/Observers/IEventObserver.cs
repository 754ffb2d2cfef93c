namespace Cluster.Consensus.Events;

/// <summary>Finds events that are no changes of the pinset, and writes them in one batch with its state, so each is written once.</summary>
internal interface IEventObserver
{
    /// <summary>The observed things, for the log.</summary>
    string Subject { get; }

    /// <summary>Records what has happened since the last step.</summary>
    Task StepAsync(CancellationToken cancellationToken);

    /// <summary>Completes when another step is due.</summary>
    Task WaitAsync(CancellationToken cancellationToken);
}
