using System.Runtime.InteropServices;
using System.Text;
using Cluster.Ctl.Mirroring;
using Cluster.Ctl.Platform;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>
/// The memory of the pulls into one directory. It lies outside of that directory, so that the copy equals the folder. Without it, a pull
/// compares every file by its content, and cannot tell an outdated file from an edited one, so it keeps both. Not thread-safe.
/// </summary>
/// <remarks>
/// The state is saved at the end of a pull. Before a pull puts a file in place, it adds a mark for it to a journal, so that the next one
/// recognizes the file even if this one is killed. The journal also locks the directory against a second pull.
/// </remarks>
internal sealed class CopyState : IDisposable
{
    private const int MarkBytes = 16;

    private readonly string? _path;
    private readonly Dictionary<string, DirectoryRecords> _directories;
    private readonly FileStream? _journal;

    /// <summary>The marks of the pulls that have not ended, in ascending order.</summary>
    private readonly UInt128[] _marks;
    private bool _isChanged;

    private CopyState(string? path, FileStream? journal, UInt128[] marks)
    {
        _path = path;
        _journal = journal;
        _marks = marks;
        var saved = path is null ? null : CopyStateCodec.Open(path);
        _directories = saved?.Index.Directories ?? [];
        Store = new(saved?.File, Path.GetDirectoryName(path));
        Listings = saved?.Index.Listings.ToDictionary(static listing => listing.Cid) ?? [];
        HasSavedRecords = _directories.Count > 0;
    }

    /// <summary>The place of the links and the records, and of all else that a run keeps for each file.</summary>
    public ChunkStore Store { get; }

    /// <summary>The listings of the version that was pulled last.</summary>
    public Dictionary<Cid, Listing> Listings { get; }

    public bool HasSavedRecords { get; }

    /// <summary>Whether a pull has not ended, so that it may have written files that have no record.</summary>
    public bool HasMarks => _marks.Length > 0;

    /// <summary>The reason why it cannot be saved; null if it can, or if it was only read.</summary>
    public string? Error { get; private set; }

    /// <summary>Reads the state for a command that changes nothing.</summary>
    public static CopyState Read(string? path) => new(path, journal: null, marks: []);

    /// <summary>Locks and reads the state.</summary>
    /// <exception cref="CommandException">Another pull is using it.</exception>
    public static CopyState Open(string? path)
    {
        if (path is null)
            return new(path, journal: null, marks: []) { Error = "neither HOME nor XDG_CACHE_HOME is set." };
        FileStream? journal = null;
        try
        {
            PrivateFolder.Create(Path.GetDirectoryName(path)!);
            journal = new($"{path}.journal", FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
            return new(path, journal, ReadMarks(journal));
        }
        catch (IOException error) when (LocalFiles.IsLocked(error))
        {
            throw new CommandException(string.Empty, "another pull is writing to this directory. Wait for its end.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return new(path, journal, marks: []) { Error = error.Message };
        }
    }

    /// <summary>Returns whether a pull has looked into a directory.</summary>
    public bool Knows(string directory) => _directories.ContainsKey(directory);

    /// <summary>Returns the records of the files of a directory that still exists.</summary>
    public Dictionary<string, CopyRecord> Visit(string directory) => Keep(directory).Read(Store);

    /// <summary>Reads the records of all files, one directory at a time.</summary>
    public IEnumerable<(string Directory, string Name, CopyRecord Record)> ListRecords() =>
        _directories.SelectMany(directory => directory.Value.Read(Store).Select(file => (directory.Key, file.Key, file.Value)));

    /// <summary>Forgets the directories that a walk of the whole copy has not found.</summary>
    public void DropUnvisited()
    {
        foreach (var (path, directory) in _directories)
        {
            if (!directory.IsVisited)
                DropDirectory(path);
        }
    }

    public void DropDirectory(string path) => _isChanged |= _directories.Remove(path);

    public void SetRecord(CopyEntry entry, CopyRecord? record) => SetRecord(entry.Parent!.Path, entry.Name, record);

    public void SetRecord(string directory, string name, CopyRecord? record)
    {
        Keep(directory).Set(Store, name, record);
        _isChanged = true;
    }

    /// <inheritdoc cref="DirectoryRecords.Mode"/>
    public uint? FindDirectoryMode(string path) => _directories.GetValueOrDefault(path)?.Mode;

    public void RecordDirectory(string path, FileStamp stamp)
    {
        _isChanged |= FindDirectoryMode(path) != stamp.Mode;
        Keep(path).Mode = stamp.Mode;
    }

    /// <summary>Notes that a pull is about to create a directory or to change its mode.</summary>
    public void MarkDirectory(string path) => Mark(path, digest: 0);

    public bool IsDirectoryMarked(string path) => IsMarked(path, digest: 0);

    /// <summary>Notes that a pull is about to put some content at a path.</summary>
    public void Mark(string path, UInt128 digest)
    {
        Span<byte> mark = stackalloc byte[MarkBytes];
        MemoryMarshal.Write(mark, GetMark(path, digest));
        _journal?.Write(mark);
    }

    /// <summary>Returns whether a pull that has not ended has put some content at a path.</summary>
    public bool IsMarked(string path, UInt128 digest) => _marks.AsSpan().BinarySearch(GetMark(path, digest)) >= 0;

    /// <summary>Replaces the file in one step. No records can be read after that.</summary>
    /// <param name="tree">The version that has been pulled.</param>
    /// <param name="isComplete">Whether every file that a pull has written now has its record, so that the marks are not needed.</param>
    public void Save(RemoteTree tree, bool isComplete)
    {
        if (_journal is null)
            return;
        try
        {
            if (_isChanged || tree.IsChanged)
            {
                CopyStateCodec.Write($"{_path}.new", Store, tree.Top, _directories);

                // Windows does not replace a file that is open.
                Store.Dispose();
                File.Move($"{_path}.new", _path!, overwrite: true);
            }

            if (isComplete)
                _journal.SetLength(0);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Error = error.Message;
        }
    }

    public void Dispose()
    {
        Store.Dispose();
        _journal?.Dispose();
    }

    private static UInt128 GetMark(string path, UInt128 digest) => ContentDigest.Compute(Encoding.UTF8.GetBytes($"{path}/{digest}"));

    private static UInt128[] ReadMarks(FileStream journal)
    {
        var marks = new UInt128[journal.Length / MarkBytes];
        journal.ReadExactly(MemoryMarshal.AsBytes(marks.AsSpan()));
        Array.Sort(marks);
        return marks;
    }

    private DirectoryRecords Keep(string path)
    {
        var directory = CollectionsMarshal.GetValueRefOrAddDefault(_directories, path, out _) ??= new();
        directory.IsVisited = true;
        return directory;
    }
}
