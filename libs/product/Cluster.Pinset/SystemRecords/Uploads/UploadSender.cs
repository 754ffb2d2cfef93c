namespace Cluster.Pinset.SystemRecords;

/// <summary>The owner of an upload.</summary>
/// <param name="Name">The user; empty for an API without credentials.</param>
/// <param name="IsCharged">Whether the user had the role <c>pin</c>, so that the upload counts against a quota.</param>
public readonly record struct UploadSender(string Name, bool IsCharged)
{
    /// <summary>An administrator's pieces have no charge, so they must not pass to a user with the role pin and the same name.</summary>
    internal string StoredName => IsCharged ? Name : $"administrator {Name}";
}
