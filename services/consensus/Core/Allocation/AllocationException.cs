using Cluster.Contracts;
using Libp2p;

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

    /// <summary>The holders that a placement rule has admitted, which are too few.</summary>
    public IReadOnlyList<PeerId> Found { get; init; } = [];
}
