using Cluster.Model.PinningService;

namespace Cluster.Pinset.SystemRecords;

/// <summary>A request before and after a transaction; null where it does not exist.</summary>
internal readonly record struct RequestChange(PinningRequest? Before, PinningRequest? After)
{
    /// <summary>The user who wrote or removed the request, if one did.</summary>
    public string? Author { get; init; }

    /// <summary>The ID of the key that the author used, if there was one.</summary>
    public string? KeyId { get; init; }
}
