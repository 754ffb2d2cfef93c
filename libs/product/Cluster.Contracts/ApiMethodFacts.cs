namespace Cluster.Contracts;

/// <summary>The time that the gateway allows a relayed call.</summary>
public enum ApiTimeout
{
    /// <summary>The limit of an ordinary call.</summary>
    Call,

    /// <summary>The limit of a call that counts the copies of all pins.</summary>
    Count,

    /// <summary>The limit of a call that lists or changes any number of pins.</summary>
    List,

    /// <summary>The limit of a call that moves all pins off a peer.</summary>
    Removal,

    /// <summary>No limit, for a call that waits for content to be moved or hashed. Consensus must end it when nothing moves.</summary>
    Watched,
}

/// <summary>One line of the <see cref="ApiMethodTable"/>.</summary>
/// <param name="Permission">The name of the permission that a caller needs.</param>
public sealed record ApiMethodFacts(string Permission)
{
    /// <summary>Whether <c>consensus</c> implements the method, so that the gateway only passes the call on.</summary>
    public bool IsRelayed { get; init; }

    /// <summary>Whether the call to <c>consensus</c> may be sent again when the connection is lost before the response.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Whether the fields of the request narrow down a set of items, so that ignoring one would select too many.</summary>
    public bool HasFilters { get; init; }

    /// <summary>Whether a relayed call counts against the gateway's budget of concurrent lists.</summary>
    public bool IsList { get; init; }

    /// <summary>The time limit of a relayed call with one response. A stream has no total limit.</summary>
    public ApiTimeout Timeout { get; init; }
}
