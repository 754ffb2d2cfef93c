namespace Cluster.Storage;

/// <summary>The folder of a database that cannot be opened any more.</summary>
public static class DamagedFolder
{
    /// <summary>Moves it to <c>[folder].damaged</c>, in place of an earlier one. Good copies beside it are not displaced.</summary>
    /// <returns>The new place.</returns>
    /// <exception cref="StorageException">The folder cannot be moved.</exception>
    public static string PutAside(string folder)
    {
        var place = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder)) + ".damaged";
        try
        {
            if (Directory.Exists(place))
                Directory.Delete(place, recursive: true);
            Directory.Move(folder, place);
            return place;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException(
                StorageErrorKind.IOError, $"the database ({folder}) is damaged and cannot be moved; move its files away: {e.Message}", e);
        }
    }
}
