namespace Cluster.Migration;

/// <summary>Thrown when data of v1.1.6 is damaged, or has a format that this program does not know completely.</summary>
public sealed class UnreadableDataException : Exception
{
    /// <summary>An error without details.</summary>
    public UnreadableDataException()
        : this("the data cannot be read")
    {
    }

    /// <summary>An error with its reason.</summary>
    public UnreadableDataException(string message)
        : base(message)
    {
    }

    /// <summary>An error with its reason and cause.</summary>
    public UnreadableDataException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
