namespace Cluster.Pinset.SystemRecords;

/// <summary>A key of a user. Its record is written once, so that no concurrent write can undo a revocation.</summary>
/// <param name="Hash">SHA-256 of the key, in lower-case hexadecimal.</param>
/// <param name="User">The name of its user.</param>
/// <param name="UserCreated">The <see cref="SystemRecords.User.Created"/> of its user.</param>
/// <param name="Created">Time of creation.</param>
public sealed record ApiKey(string Hash, string User, DateTimeOffset UserCreated, DateTimeOffset Created)
{
    /// <summary>The public name of the key.</summary>
    public string Id => Hash[..16];

    public string Label { get; init; } = string.Empty;

    public DateTimeOffset? Expires { get; init; }
}
