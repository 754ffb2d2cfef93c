namespace Cluster.Pinset.SystemRecords;

/// <summary>A key of a user. Its record is written once, so that no concurrent write can undo a revocation.</summary>
/// <param name="Hash">SHA-256 of the key, in lower-case hexadecimal.</param>
/// <param name="User">The name of its user.</param>
/// <param name="UserCreated">The <see cref="SystemRecords.User.Created"/> of its user.</param>
/// <param name="Created">Time of creation.</param>
public sealed record ApiKey(string Hash, string User, DateTimeOffset UserCreated, DateTimeOffset Created)
{
    private const int IdLength = 16;

    /// <summary>The public name of the key.</summary>
    public string Id => Hash[..IdLength];

    /// <summary>The IDs of the keys from which this one descends by rotation, the oldest first, without separators.</summary>
    public string Predecessors { get; init; } = string.Empty;

    public int Rotations => Predecessors.Length / IdLength;

    /// <summary>The ID of the key that an administrator has created. All its successors share it.</summary>
    public string FirstId => Rotations > 0 ? Predecessors[..IdLength] : Id;

    /// <summary>The ID of the key that this one has replaced; empty if there is none.</summary>
    public string PreviousId => Rotations > 0 ? Predecessors[^IdLength..] : string.Empty;

    public string Label { get; init; } = string.Empty;

    public DateTimeOffset? Expires { get; init; }

    /// <summary>Returns whether this key descends from another one by rotation.</summary>
    public bool Succeeds(string id) =>
        Enumerable.Range(0, Rotations).Any(index => Predecessors.AsSpan(index * IdLength, IdLength).SequenceEqual(id));
}
