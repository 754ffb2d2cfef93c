namespace Cluster.Pinset.SystemRecords;

/// <summary>The identity of a folder.</summary>
/// <param name="Owner">The user with the role <c>pin</c>; empty for the administrators, who share one set of names.</param>
/// <param name="Name">The name, which the pins of its versions have too.</param>
public readonly record struct FolderKey(string Owner, string Name)
{
    /// <summary>Orders folders by owner and name.</summary>
    public static IComparer<FolderKey> Order { get; } = Comparer<FolderKey>.Create(static (a, b) =>
        string.CompareOrdinal(a.Owner, b.Owner) is not 0 and var order ? order : string.CompareOrdinal(a.Name, b.Name));
}
