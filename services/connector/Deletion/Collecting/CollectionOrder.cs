using Cluster.Connector.Uploads;
using Cluster.Contracts.V1;

namespace Cluster.Connector.Deletion;

/// <summary>A request for a garbage collection.</summary>
/// <param name="Uploads">The uploads that must pause for it.</param>
/// <param name="SendAsync">Sends a message to the caller.</param>
internal sealed record CollectionOrder(UploadTracker Uploads, Func<RepoGcResponse, Task> SendAsync)
{
    /// <summary>The request of an automatic collection; null if an operator has ordered it.</summary>
    public CollectRequest? Automatic { get; init; }

    /// <summary>Whether every file is a candidate, and not only those below the removed pins.</summary>
    public bool IsFull => Automatic is not { IsRoutine: true };

    /// <summary>The time after which the collection is put off if an upload does not pause.</summary>
    public TimeSpan MaxWait => Automatic is null ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(Automatic.MaxWaitSeconds);
}
