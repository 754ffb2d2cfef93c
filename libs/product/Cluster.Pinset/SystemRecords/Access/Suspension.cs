namespace Cluster.Pinset.SystemRecords;

/// <summary>Stops the keys of a user. It is no field of the user's record, because a concurrent change of a limit would undo it.</summary>
/// <param name="User">The name of the user.</param>
/// <param name="UserCreated">The <see cref="SystemRecords.User.Created"/> of the user.</param>
/// <param name="Created">The start of the suspension.</param>
public sealed record Suspension(string User, DateTimeOffset UserCreated, DateTimeOffset Created);
