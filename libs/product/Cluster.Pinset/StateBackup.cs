using System.Globalization;
using Cluster.Storage;
using DurableFiles;

namespace Cluster.Pinset;

/// <summary>
/// A copy of a database that is about to be replaced, in <c>[folder].old.0</c>; older copies have higher numbers. To restore one, rename it to the
/// name of the database. Unchanged files are hard links, so that a copy needs little space and time.
/// </summary>
public sealed class StateBackup : IDisposable
{
    private readonly string _database;
    private readonly string _unfinished;

    private StateBackup(string database)
    {
        _database = database;
        _unfinished = database + ".old.new";
    }

    /// <summary>Copies a database as it is now. The copy counts from <see cref="Keep"/> on; before, existing copies stay as they are.</summary>
    /// <exception cref="StorageException">The copy failed, for example because the disk is full; do not replace the database then.</exception>
    public static StateBackup Create(Database database)
    {
        ArgumentNullException.ThrowIfNull(database);
        var backup = new StateBackup(Path.TrimEndingDirectorySeparator(Path.GetFullPath(database.Path)));
        try
        {
            backup.DeleteUnfinished();
            database.CreateCheckpoint(backup._unfinished);
            DirectoryMark.Copy(backup._database, backup._unfinished);
            return backup;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Failure(e);
        }
        catch (StorageException)
        {
            backup.Dispose();
            throw;
        }
    }

    /// <summary>Makes this copy the newest one and deletes the oldest beyond a number. Call it before the database is replaced.</summary>
    /// <param name="copies">Number of copies to keep, at least 1.</param>
    /// <returns>The folders of all copies, the newest first.</returns>
    /// <exception cref="StorageException">A folder could not be renamed or deleted; all copies still exist.</exception>
    public IReadOnlyList<string> Keep(int copies)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(copies, 1);
        try
        {
            var existing = 0;
            while (Directory.Exists(Name(existing)))
                existing++;
            for (var i = existing - 1; i >= 0; i--)
                Directory.Move(Name(i), Name(i + 1));
            DirectorySync.Move(_unfinished, Name(0));
            for (var i = copies; i <= existing; i++)
                Directory.Delete(Name(i), recursive: true);
            return [.. Enumerable.Range(0, Math.Min(existing + 1, copies)).Select(Name)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Failure(e);
        }
    }

    /// <summary>Deletes the copy if it was not kept.</summary>
    public void Dispose()
    {
        try
        {
            DeleteUnfinished();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next backup deletes it, and reports if that is not possible.
        }
    }

    private static StorageException Failure(Exception e) =>
        new(StorageErrorKind.IOError, $"cannot keep a copy of the present state, which therefore stays: {e.Message}", e);

    private string Name(int number) => string.Create(CultureInfo.InvariantCulture, $"{_database}.old.{number}");

    private void DeleteUnfinished()
    {
        if (Directory.Exists(_unfinished))
            Directory.Delete(_unfinished, recursive: true);
    }
}
