namespace Cluster.Pinset.SystemRecords;

/// <summary>Voids the record of a removed user, which a peer can write again from an older export.</summary>
/// <param name="User">The name of the user.</param>
/// <param name="UserCreated">The <see cref="SystemRecords.User.Created"/> of the user, so that a later namesake is not affected.</param>
/// <param name="Created">The time of the removal.</param>
public sealed record UserRemoval(string User, DateTimeOffset UserCreated, DateTimeOffset Created);
