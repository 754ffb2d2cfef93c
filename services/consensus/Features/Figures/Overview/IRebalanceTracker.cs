namespace Cluster.Consensus.Figures;

/// <summary>Follows a rebalance beyond its replicated job, which is removed as soon as the last move has started.</summary>
internal interface IRebalanceTracker
{
    /// <summary>Whether a rebalance has started, and has moves left.</summary>
    bool IsRunning { get; }
}
