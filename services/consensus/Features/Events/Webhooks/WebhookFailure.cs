namespace Cluster.Consensus.Events;

/// <summary>A failed attempt to deliver an event.</summary>
/// <param name="Reason">The text for the operator, which holds nothing of a response's body.</param>
internal sealed record WebhookFailure(string Reason)
{
    /// <summary>Whether the receiver wants no further events.</summary>
    public bool IsGone { get; init; }

    /// <summary>Whether the receiver is overloaded, so that all its events have to wait.</summary>
    public bool IsBusy { get; init; }

    /// <summary>The pause that the receiver has asked for, if it has named one.</summary>
    public TimeSpan? RetryAfter { get; init; }
}
