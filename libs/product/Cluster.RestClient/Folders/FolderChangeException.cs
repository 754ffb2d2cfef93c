namespace Cluster.RestClient;

/// <summary>Ends a change that a stored folder does not allow. The message is for the user, and says what is pinned now.</summary>
public sealed class FolderChangeException(string message, Exception? innerException = null) : Exception(message, innerException)
{
    internal static FolderChangeException Unchanged(string reason, Exception? innerException = null) =>
        new($"{reason.TrimEnd('.')}. Nothing was changed.", innerException);
}
