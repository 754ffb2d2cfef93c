namespace Cluster.Pinset.SystemRecords;

/// <summary>The users and keys at one moment.</summary>
/// <param name="Users">The users by name.</param>
/// <param name="Keys">The keys of these users, expired ones included.</param>
/// <param name="IsClosed">Whether every API requires credentials. It stays so without keys.</param>
/// <param name="Version">A number that grows with each list of this process.</param>
/// <param name="WhenReplaced">A task that completes when there is a newer list.</param>
public sealed record AccessList(
    IReadOnlyDictionary<string, User> Users, IReadOnlyList<ApiKey> Keys, bool IsClosed, long Version, Task WhenReplaced);
