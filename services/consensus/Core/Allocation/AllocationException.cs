using Cluster.Contracts;

namespace Cluster.Consensus.Allocation;

/// <summary>Thrown when a CID cannot be allocated. The message is v1.1.6's, as REST clients receive it.</summary>
public sealed class AllocationException : Exception
{
    public AllocationException(string message)
        : base(message)
    {
    }

    public AllocationException()
    {
    }

    public AllocationException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>The cause that clients get.</summary>
    public ErrorCause Cause { get; init; }
}
