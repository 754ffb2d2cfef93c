namespace Cluster.Hosting.Lifetime;

/// <summary>Work between a request to stop and the stop, while the service and its streams still run.</summary>
public interface IStopPreparation
{
    /// <summary>Time after which the stop begins anyway.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    /// <summary>Prepares the stop. It is not called when the service ends by itself.</summary>
    Task PrepareAsync(CancellationToken cancellationToken);
}
