using System.Buffers.Binary;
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
    /// <summary>The name under which a directory has its own record among those of its files.</summary>
    public const string OwnName = ".";

    private const int MarkBytes = 16;

    private readonly string? _path;
    private readonly HashSet<UInt128> _marks = [];
    private readonly HashSet<string> _visited = [];
    private FileStream? _journal;
    private Cid _savedRoot;

    private CopyState(string? path) => _path = path;

    /// <summary>The nodes of the version that was pulled last.</summary>
    public Dictionary<Cid, RemoteNode> Nodes { get; private set; } = [];

    /// <summary>The records of the files, by the path of their directory and their name.</summary>
    public Dictionary<string, Dictionary<string, CopyRecord>> Records { get; private set; } = [];

    /// <summary>Whether a record differs from the saved ones.</summary>
    public bool IsChanged { get; set; }

    /// <summary>Whether a pull has not ended, so that it may have written files that have no record.</summary>
    public bool HasMarks => _marks.Count > 0;

    /// <summary>The reason why it cannot be saved; null if it can, or if it was only read.</summary>
    public string? Error { get; private set; }

    /// <summary>Reads the state for a command that changes nothing.</summary>
    public static CopyState Read(string? path) => new CopyState(path).Load();

    /// <summary>Locks and reads the state.</summary>
    /// <exception cref="CommandException">Another pull is using it.</exception>
    public static CopyState Open(string? path)
    {
        if (path is null)
            return new(path) { Error = "neither HOME nor XDG_CACHE_HOME is set." };
        var state = new CopyState(path);
        try
        {
            PrivateFolder.Create(Path.GetDirectoryName(path)!);
            state._journal = new($"{path}.journal", FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
            state.ReadJournal(state._journal);
        }
        catch (IOException error) when (LocalFiles.IsLocked(error))
        {
            throw new CommandException(string.Empty, "another pull is writing to this directory. Wait for its end.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            state.Error = error.Message;
        }

        return state.Load();
    }

    /// <summary>Returns the records of a directory that still exists.</summary>
    public Dictionary<string, CopyRecord> Visit(string directory)
    {
        _visited.Add(directory);
        return Records.TryGetValue(directory, out var records) ? records : Records[directory] = [];
    }

    /// <summary>Forgets the directories that a walk of the whole copy has not found.</summary>
    public void DropUnvisited()
    {
        foreach (var directory in Records.Keys.Where(directory => !_visited.Contains(directory)).ToList())
            IsChanged |= Records.Remove(directory);
    }

    public void SetRecord(CopyEntry entry, CopyRecord? record)
    {
        if (record is null)
            Visit(entry.Parent!.Path).Remove(entry.Name);
        else
            Visit(entry.Parent!.Path)[entry.Name] = record;
        IsChanged = true;
    }

    /// <summary>Returns the mode that a pull has left a directory with; null if no pull is known to have had that directory.</summary>
    public uint? FindDirectoryMode(string path) => Records.GetValueOrDefault(path)?.GetValueOrDefault(OwnName)?.Stamp.Mode;

    public void RecordDirectory(string path, FileStamp stamp)
    {
        if (FindDirectoryMode(path) == stamp.Mode)
            return;
        Visit(path)[OwnName] = new(Cid: default, stamp, Digest: 0);
        IsChanged = true;
    }

    /// <summary>Notes that a pull is about to create a directory or to change its mode.</summary>
    public void MarkDirectory(string path) => Mark(path, digest: 0);

    public bool IsDirectoryMarked(string path) => IsMarked(path, digest: 0);

    /// <summary>Notes that a pull is about to put some content at a path.</summary>
    public void Mark(string path, UInt128 digest)
    {
        Span<byte> mark = stackalloc byte[MarkBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(mark, GetMark(path, digest));
        _journal?.Write(mark);
    }

    /// <summary>Returns whether a pull that has not ended has put some content at a path.</summary>
    public bool IsMarked(string path, UInt128 digest) => _marks.Contains(GetMark(path, digest));

    /// <param name="root">The entry that has been pulled.</param>
    /// <param name="isComplete">Whether every file that a pull has written now has its record, so that the marks are not needed.</param>
    public void Save(RemoteNode root, bool isComplete)
    {
        if (_journal is null)
            return;
        try
        {
            if (IsChanged || root.Cid != _savedRoot)
                CopyStateCodec.Write(_path!, root, Records);
            if (isComplete)
                _journal.SetLength(0);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Error = error.Message;
        }
    }

    public void Dispose() => _journal?.Dispose();

    private static UInt128 GetMark(string path, UInt128 digest) => ContentDigest.Compute(Encoding.UTF8.GetBytes($"{path}/{digest}"));

    private void ReadJournal(FileStream journal)
    {
        var marks = new byte[journal.Length - (journal.Length % MarkBytes)];
        journal.ReadExactly(marks);
        for (var offset = 0; offset < marks.Length; offset += MarkBytes)
            _marks.Add(BinaryPrimitives.ReadUInt128LittleEndian(marks.AsSpan(offset)));
    }

    private CopyState Load()
    {
        if (_path is null || CopyStateCodec.Read(_path) is not { } saved)
            return this;
        _savedRoot = saved.Root;
        Nodes = saved.Nodes;
        Records = saved.Records;
        return this;
    }
}
