namespace Cluster.Model.Configuration;

/// <summary>An invalid configuration or identity. The message is that of v1.1.6 after <c>error loading configurations: </c>.</summary>
public sealed class ConfigurationException : Exception
{
    public ConfigurationException(string message)
        : base(message)
    {
    }

    public ConfigurationException()
    {
    }

    public ConfigurationException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Lines that v1.1.6 logs before this error, in order.</summary>
    public IReadOnlyList<ConfigurationLogLine> Log { get; init; } = [];

    /// <summary>Whether the text is not JSON of the expected form.</summary>
    public bool IsInvalidJson { get; init; }

    /// <summary>The path of the value that has the wrong JSON type, within its section. It is empty for the section itself.</summary>
    public string? MistypedPath { get; init; }
}

/// <summary>A line that v1.1.6 logs while it loads a configuration, with its level (<c>ERROR</c>, <c>WARN</c>) and facility.</summary>
public sealed record ConfigurationLogLine(string Level, string Facility, string Message);
