using Cluster.Migration;
using Cluster.Storage;
using DurableFiles;

namespace Cluster.Pinset.RaftStore;

/// <summary>
/// The folder with everything that a peer in Raft mode keeps (<c>consensus.raft.data_folder</c>): pinset, log and members. It is put aside as a whole.
/// </summary>
/// <param name="path">The folder; it need not exist.</param>
public sealed class RaftDataFolder(string path)
{
    private const string Tracker = "tracker";

    /// <summary>An empty file in a backup, until the next pinset has got from it what <see cref="FormerRaftData"/> reads.</summary>
    private const string Unread = "unread";

    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>The folder.</summary>
    public string Root { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    /// <summary>The database with the pinset.</summary>
    public string State => Path.Combine(Root, "state");

    /// <summary>The log.</summary>
    public string Log => Path.Combine(Root, "log");

    /// <summary>The list of members.</summary>
    public string Members => Path.Combine(Root, "members");

    /// <summary>Whether the folder has files of v1.1.6. They lie beside this program's if v1.1.6 was started again.</summary>
    public bool HasDataOfVersion1 => new DataFolder("raft", Root).HasData;

    /// <summary>Whether this program has run or imported here. An export of the data of v1.1.6 leaves a database too, which does not count.</summary>
    public bool HasOwnData => Directory.Exists(Log) || File.Exists(Members) || (Database.Exists(State) && MayHavePosition());

    /// <summary>Whether the folder has the data of v1.1.6, and no other.</summary>
    public bool IsOfVersion1 => HasDataOfVersion1 && !HasOwnData;

    /// <summary>A database in the making, which <see cref="Replace"/> puts into the place of the present data.</summary>
    public string Draft => Root + ".import";

    private string Finished => Root + ".new";

    /// <summary>Makes the folder if it is missing; others cannot read it. Completes a replacement that was interrupted.</summary>
    /// <param name="backups">Number of backups to keep.</param>
    public void Create(int backups)
    {
        if (Directory.Exists(Finished))
            Complete(backups);
        Directory.CreateDirectory(Root, Private);
    }

    /// <summary>Puts the data aside and <see cref="Draft"/> in its place. After a kill, <see cref="Create"/> does the rest.</summary>
    /// <param name="backups">Number of backups to keep.</param>
    /// <returns>Where the old data is now; null if there was none.</returns>
    public string? Replace(int backups)
    {
        DirectorySync.Move(Draft, Finished);
        return Complete(backups);
    }

    /// <summary>
    /// Moves the data to <c>.old.0</c> beside the folder, what is there to <c>.old.1</c> and so on; the oldest is deleted. Returns the new place, or null if there
    /// was nothing to move. The database of the tracker stays, if the user has it here: its service may have it open.
    /// </summary>
    /// <param name="backups">Number of backups to keep.</param>
    public string? PutAside(int backups)
    {
        var data = VolumeEntries.ListData(Root)
            .Where(static entry => Path.GetFileName(entry) is not (Tracker or Unread or DirectoryMark.FileName)).ToArray();
        if (data.Length == 0)
            return null;
        if (Directory.Exists(Backup(backups - 1)))
            Directory.Delete(Backup(backups - 1), recursive: true);
        for (var i = backups - 2; i >= 0; i--)
        {
            if (Directory.Exists(Backup(i)))
                Directory.Move(Backup(i), Backup(i + 1));
        }

        Directory.CreateDirectory(Backup(0), Private);
        var moved = 0;
        try
        {
            File.WriteAllBytes(Path.Combine(Backup(0), Unread), []);
            for (; moved < data.Length; moved++)
                Directory.Move(data[moved], Path.Combine(Backup(0), Path.GetFileName(data[moved])));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A peer must not start with the log of one pinset and another pinset.
            while (--moved >= 0)
                Directory.Move(Path.Combine(Backup(0), Path.GetFileName(data[moved])), data[moved]);
            File.Delete(Path.Combine(Backup(0), Unread));
            Directory.Delete(Backup(0));
            throw;
        }

        DirectoryMark.Copy(Root, Backup(0));
        return Backup(0);
    }

    /// <summary>Returns the data that was put aside and has not been marked as read since, the newest first.</summary>
    /// <param name="backups">Number of backups to keep.</param>
    public IReadOnlyList<RaftDataFolder> ListUnread(int backups) =>
    [
        .. Enumerable.Range(0, backups).Select(Backup).TakeWhile(Directory.Exists)
            .Where(static backup => File.Exists(Path.Combine(backup, Unread))).Select(static backup => new RaftDataFolder(backup)),
    ];

    /// <summary>Takes this backup out of <see cref="ListUnread"/>.</summary>
    public void MarkRead() => File.Delete(Path.Combine(Root, Unread));

    internal Database OpenReadOnly() => Database.Open(State, new DatabaseOptions { Format = PinStore.Format, ReadOnly = true });

    private bool MayHavePosition()
    {
        try
        {
            using var database = OpenReadOnly();
            return RaftStateRows.ReadPosition(PinStore.Open(database)) != default;
        }
        catch (StorageException)
        {
            // Whoever opens it next reports the damage.
            return true;
        }
    }

    private string? Complete(int backups)
    {
        var old = PutAside(backups);
        Directory.CreateDirectory(Root, Private);
        DirectorySync.Move(Finished, State);
        return old;
    }

    private string Backup(int number) => $"{Root}.old.{number}";
}
