namespace Cluster.Pinset.Transfer;

/// <summary>An invalid entry of an import. The line is not in the message, which scripts compare.</summary>
public sealed class StateImportException : FormatException
{
    public StateImportException()
    {
    }

    public StateImportException(string message)
        : base(message)
    {
    }

    public StateImportException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>The line, from 1, in which the entry begins.</summary>
    public long Line { get; init; }
}
