namespace Cluster.Pinset.Takeover;

/// <summary>Action if the data of v1.1.6 cannot be taken over.</summary>
public sealed record TakeoverOptions
{
    /// <summary>Begin with an empty pinset although there is data of v1.1.6.</summary>
    public bool StartEmpty { get; init; }

    /// <summary>Whether the peer joins a cluster that has the pinset, so that it can begin with an empty one.</summary>
    public bool JoinsCluster { get; init; }
}

/// <summary>Result of the migration of the data of v1.1.6, for the log.</summary>
/// <param name="Message">The log message.</param>
/// <param name="IsWarning">Whether the pinset was not taken over.</param>
public sealed record TakeoverReport(string Message, bool IsWarning);

/// <summary>Thrown when a peer has data of v1.1.6 that cannot be taken over. The message says how to continue; nothing was changed.</summary>
public sealed class TakeoverException : Exception
{
    /// <summary>An error without details.</summary>
    public TakeoverException()
        : this("the data of v1.1.6 cannot be taken over")
    {
    }

    /// <summary>An error with its reason.</summary>
    public TakeoverException(string message)
        : base(message)
    {
    }

    /// <summary>An error with its reason and cause.</summary>
    public TakeoverException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
