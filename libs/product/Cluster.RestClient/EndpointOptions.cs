using System.Security.Cryptography.X509Certificates;

namespace Cluster.RestClient;

/// <summary>Options for connecting to endpoints.</summary>
public sealed record EndpointOptions
{
    public bool Https { get; init; }

    public bool SkipCertificateCheck { get; init; }

    /// <summary>The certificate authorities that are trusted in addition to those of the system.</summary>
    public X509Certificate2Collection Authorities { get; init; } = [];

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>For the proxy variables.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>Receives a warning for each endpoint whose proxy variable is invalid.</summary>
    public Action<string>? Warn { get; init; }
}
