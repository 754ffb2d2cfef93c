namespace Cluster.Pinset.SystemRecords;

/// <summary>Roles of users, numbered as in <c>types.proto</c>. The numbers are replicated.</summary>
public enum UserRole
{
    Admin = 1,
    Read = 2,
    Pin = 3,
}

/// <summary>A user of the APIs. A limit of zero is none.</summary>
/// <param name="Name">The name, which its requests carry.</param>
/// <param name="Role">The role.</param>
/// <param name="Created">Time of creation, to a millisecond. It tells the user from an earlier one of that name.</param>
public sealed record User(string Name, UserRole Role, DateTimeOffset Created)
{
    public long MaxPins { get; init; }

    public long MaxBytes { get; init; }

    public int MaxReplication { get; init; }

    public int MaxRequestsPerSecond { get; init; }

    /// <summary>Time after which a request fails if its content cannot be fetched, in whole seconds.</summary>
    public TimeSpan FetchTimeout { get; init; }

    /// <summary>Whether another person with the same name may have removed pins shortly before this user was created.</summary>
    public bool FollowsNamesake { get; init; }

    /// <summary>Whether the user was created with <c>--adopt-pins</c>, and so stands for the earlier users of that name.</summary>
    public bool AdoptsPins { get; init; }

    /// <summary>The start of the user's <see cref="Suspension"/>, which is a record of its own; null without one.</summary>
    public DateTimeOffset? Suspended { get; init; }
}
