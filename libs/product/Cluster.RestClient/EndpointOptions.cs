namespace Cluster.RestClient;

/// <summary>Options for connecting to endpoints.</summary>
public sealed record EndpointOptions
{
    public bool Https { get; init; }

    public bool SkipCertificateCheck { get; init; }

    /// <summary>For the proxy variables.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();
}
