using Cluster.Model;

namespace Cluster.Pinset.History;

/// <summary>A pin that has left the pinset.</summary>
/// <param name="Pin">Its last record.</param>
/// <param name="RemovedAt">Time at which the local peer applied the removal.</param>
public sealed record RemovedPin(Pin Pin, DateTimeOffset RemovedAt);
