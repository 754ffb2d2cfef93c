namespace Cluster.Connector.Writing;

/// <summary>Decides whether the peer may write the files of blocks beside the running Kubo. Thread-safe.</summary>
internal interface IWritingPermit
{
    /// <summary>Returns the reason why blocks must go through the API, or null.</summary>
    ValueTask<string?> FindObstacleAsync(CancellationToken cancellationToken);

    /// <summary>Has the next call check everything again, because a write has failed.</summary>
    void Doubt();
}
