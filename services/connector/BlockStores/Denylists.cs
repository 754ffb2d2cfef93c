namespace Cluster.Connector.BlockStores;

/// <summary>Finds out whether the peer's own Kubo may have a denylist, which only Kubo can apply. Thread-safe.</summary>
/// <param name="folders">The directories from which Kubo loads denylists at its start; none if they are unknown.</param>
/// <param name="timeProvider">Limits how often they are searched.</param>
internal sealed class Denylists(IReadOnlyList<string> folders, TimeProvider timeProvider)
{
    /// <summary>A new list takes effect with the next start of Kubo, which takes longer than this.</summary>
    private static readonly TimeSpan AbsenceTtl = TimeSpan.FromMilliseconds(200);

    private static readonly EnumerationOptions Search = new()
    {
        AttributesToSkip = 0,
        IgnoreInaccessible = false,
        RecurseSubdirectories = true,
    };

    private readonly Lock _lock = new();
    private string? _obstacle = folders.Count == 0 ? "the peer cannot tell whether Kubo has a denylist" : null;
    private long? _searchedAt;

    /// <summary>Returns the reason why reads must go through Kubo, or null. It lasts, since Kubo keeps a deleted list.</summary>
    public string? FindObstacle()
    {
        lock (_lock)
        {
            if (_obstacle is null && (_searchedAt is not { } last || timeProvider.GetElapsedTime(last) >= AbsenceTtl))
            {
                _searchedAt = timeProvider.GetTimestamp();
                _obstacle = folders.Select(FindList).FirstOrDefault(static found => found is not null);
            }

            return _obstacle;
        }
    }

    private static string? FindList(string folder)
    {
        try
        {
            // Kubo runs as the same user, so it has not loaded anything from a directory that cannot be reached.
            return Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder, "*.deny", Search).FirstOrDefault() is { } list
                ? $"only Kubo can apply the denylist {list}"
                : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return $"the peer cannot tell whether {folder} has a denylist: {error.Message}";
        }
    }
}
