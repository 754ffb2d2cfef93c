namespace Cluster.Model.Configuration;

/// <summary>Environment in which a configuration is loaded. The library itself accesses neither files nor environment variables.</summary>
public sealed record ConfigurationContext
{
    /// <summary>The configuration directory, to which paths are relative.</summary>
    public required string Folder { get; init; }

    /// <summary>The environment variables.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The default of <c>cluster.peername</c>.</summary>
    public string HostName { get; init; } = string.Empty;

    /// <summary>Sections whose components keep their defaults, whatever a fetched configuration says.</summary>
    public IReadOnlyList<string> IgnoredSections { get; init; } = [];

    /// <summary>The text that this peer ran with before fetched paths were restricted. Its paths stay allowed.</summary>
    public string? InheritedConfiguration { get; init; }

    /// <summary>
    /// Reads a TLS certificate or key, so that an invalid one is rejected when the configuration is loaded. Null skips the check. May throw
    /// the exceptions of <see cref="System.IO.File.ReadAllBytes(string)"/>.
    /// </summary>
    public Func<string, byte[]>? ReadFile { get; init; }

    /// <summary>The local file that names the source of a fetched configuration. Its other keys are reported as having no effect.</summary>
    public string? SourceFile { get; init; }
}
