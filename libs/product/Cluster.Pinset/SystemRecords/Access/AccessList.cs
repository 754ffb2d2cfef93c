using System.Collections.Immutable;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The users and keys at one moment.</summary>
/// <param name="Users">The users by name.</param>
/// <param name="Keys">The keys of these users, expired ones included. They are ordered and compared by their hashes alone.</param>
/// <param name="IsClosed">Whether every API requires credentials. It stays so without keys.</param>
/// <param name="Version">A number that grows with each list of this process.</param>
/// <param name="WhenReplaced">A task that completes when there is a newer list.</param>
public sealed record AccessList(
    IReadOnlyDictionary<string, User> Users, ImmutableSortedSet<ApiKey> Keys, bool IsClosed, long Version, Task WhenReplaced)
{
    /// <summary>The revocations by their <see cref="KeyRevocation.FirstId"/>.</summary>
    public ImmutableDictionary<string, KeyRevocation> Revocations { get; internal init; } = [];

    /// <summary>The removals of users, by the name and the <see cref="User.Created"/> of each.</summary>
    public ImmutableDictionary<(string, DateTimeOffset), UserRemoval> Removals { get; internal init; } = [];

    /// <summary>The keys that have a record, but are not among <see cref="Keys"/> because they were revoked or rotated.</summary>
    public ImmutableHashSet<ApiKey> VoidKeys { get; internal init; } = [];

    /// <summary>For each of the latest versions, the keys that it has added or removed, or whose user it has changed.</summary>
    internal ImmutableList<ApiKey[]> Changes { get; init; } = [];

    /// <summary>Returns the record that voids a user, or null.</summary>
    public UserRemoval? FindRemoval(User user) => Removals.GetValueOrDefault((user.Name, user.Created));

    /// <summary>Returns the key that has an <see cref="ApiKey.Id"/>, or null.</summary>
    public ApiKey? FindKey(string id)
    {
        // An ID is the start of a hash, so it sorts just before its key.
        var next = ~Keys.IndexOf(new ApiKey(id, string.Empty, default, default));
        return next >= 0 && next < Keys.Count && Keys[next] is var key && key.Id == id ? key : null;
    }

    /// <summary>Lists the key that has an ID, and the keys that descend from it by rotation.</summary>
    public IEnumerable<ApiKey> FindKeyOrSuccessors(string id) => Keys.Where(key => key.Id == id || key.Succeeds(id));

    /// <summary>Returns the keys whose access may differ from that in an earlier version; null if that version is too old.</summary>
    public IEnumerable<ApiKey>? ListKeysChangedAfter(long version) => Version - version <= Changes.Count
        ? Changes.TakeLast((int)(Version - version)).SelectMany(static keys => keys).DistinctBy(static key => key.Hash)
        : null;
}
