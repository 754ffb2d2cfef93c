using Cluster.Model.PinningService;

namespace Cluster.Pinset.History;

/// <summary>A request that has left the pinset.</summary>
/// <param name="Request">Its last record.</param>
/// <param name="RemovedAt">Time at which the local peer applied the removal.</param>
public sealed record RemovedRequest(PinningRequest Request, DateTimeOffset RemovedAt)
{
    /// <summary>The user who removed it; empty if that is not known.</summary>
    public string RemovedBy { get; init; } = string.Empty;
}
