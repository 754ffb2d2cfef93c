using KuboRpc;

namespace Cluster.Connector.HostedServices;

/// <summary>Availability of the IPFS daemon.</summary>
public sealed record IpfsHealth
{
    /// <summary>Whether it responds and is not shutting down.</summary>
    public required bool Up { get; init; }

    /// <summary>The error if it does not.</summary>
    public string Error { get; init; } = "";

    /// <summary>The error as another request would get it, with <c>{request}</c> in place of command and query.</summary>
    public string RequestError { get; init; } = "";

    /// <summary>Its last known identity, or null.</summary>
    public KuboId? Id { get; init; }

    /// <summary>Time since which it has been up or down.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>Whether this connector collects garbage.</summary>
    public bool CollectingGarbage { get; init; }

    /// <summary>Whether such a collection is running or being prepared.</summary>
    public bool AnnouncesCollection { get; init; }

    /// <summary>The state after a failed request for the id.</summary>
    public static IpfsHealth Down(string error) => new()
    {
        Up = false,
        Error = error.TrimEnd('\n'),
        RequestError = error.TrimEnd('\n')
            .Replace("/api/v0/id\"", "/api/v0/{request}\"", StringComparison.Ordinal)
            .Replace("(id)", "({request})", StringComparison.Ordinal),
    };

    /// <summary>Whether watchers have to know of the change from another state.</summary>
    public bool DiffersFrom(IpfsHealth before) =>
        Up != before.Up || Id?.Id != before.Id?.Id || (!Up && Error != before.Error) || CollectingGarbage != before.CollectingGarbage
        || AnnouncesCollection != before.AnnouncesCollection;
}
