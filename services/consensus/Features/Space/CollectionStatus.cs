namespace Cluster.Consensus.Space;

/// <summary>The state of the automatic garbage collection of this peer, for <c>health</c>. Thread-safe.</summary>
public sealed class CollectionStatus
{
    private volatile string _obstacle = string.Empty;

    /// <summary>The reason why a needed collection waits, and its cure. Empty if nothing holds it up.</summary>
    public string Obstacle
    {
        get => _obstacle;
        set => _obstacle = value;
    }
}
