namespace Cluster.Hosting.Configuration;

/// <summary>The configuration could not be fetched. The message is that of v1.1.6.</summary>
public sealed class ConfigurationSourceException : Exception
{
    internal ConfigurationSourceException(string url, string message, string reason, Exception? innerException = null)
        : base(message, innerException)
    {
        Url = url;
        Reason = reason;
    }

    /// <summary>The URL in <c>service.json</c>.</summary>
    public string Url { get; }

    /// <summary>The cause.</summary>
    public string Reason { get; }

    /// <summary>Whether a later attempt may succeed: the network or the server is down.</summary>
    public bool IsTemporary { get; init; }
}
