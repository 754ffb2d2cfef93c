namespace Libp2p;

/// <summary>Thrown when a limit prevents a new connection or stream.</summary>
public sealed class ResourceLimitException(string limit) : IOException($"A resource limit is reached: {limit}.")
{
    /// <summary>Which limit, with its numbers.</summary>
    public string Limit { get; } = limit;
}
