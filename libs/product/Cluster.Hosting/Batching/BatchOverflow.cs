namespace Cluster.Hosting.Batching;

/// <summary>Handling of calls beyond the maximum number of pending ones by the server of a batched stream.</summary>
public enum BatchOverflow
{
    /// <summary>Stops reading until results have been sent. For contracts without cancellation.</summary>
    Wait,

    /// <summary>
    /// Rejects the calls with RESOURCE_EXHAUSTED and continues to read: a cancellation that waited behind them would never free
    /// the slots that they wait for.
    /// </summary>
    Reject,
}
