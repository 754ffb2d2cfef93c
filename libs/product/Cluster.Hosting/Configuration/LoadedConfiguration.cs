using Cluster.Model.Configuration;

namespace Cluster.Hosting.Configuration;

/// <summary>A configuration and its origin.</summary>
/// <param name="Configuration">The configuration.</param>
/// <param name="Fetched">The configuration as JSON if it came from a URL; null if it is in <c>service.json</c>.</param>
public sealed record LoadedConfiguration(ClusterConfiguration Configuration, string? Fetched)
{
    /// <summary>Why the URL is unavailable, so that the cached configuration is used; otherwise null.</summary>
    public ConfigurationSourceException? SourceError { get; init; }

    /// <summary>Time at which it was fetched.</summary>
    public DateTimeOffset? FetchedAt { get; init; }
}
