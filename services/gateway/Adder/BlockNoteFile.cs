using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Keeps notes in a temporary file, divided into parts by their keys, so that one part at a time fits into memory. It only appends pages,
/// because a hash table in a file would cost a hard disk one seek for each note. It takes nothing before its first note. Not thread-safe.
/// </summary>
internal sealed class BlockNoteFile(string folder) : IDisposable
{
    public const int Parts = 128;

    // A page has 32 KiB.
    private const int PageNotes = 2048;

    private readonly Part?[] _parts = new Part?[Parts];
    private SafeFileHandle? _file;
    private long _length;

    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Append(BlockNote note)
    {
        var part = _parts[note.Key.First % Parts] ??= new();
        part.Recent[part.Count++] = note;
        if (part.Count < PageNotes)
            return;
        var page = MemoryMarshal.AsBytes(part.Recent.AsSpan());
        RandomAccess.Write(_file ??= CreateFile(), page, _length);
        part.Pages.Add(_length);
        (_length, part.Count) = (_length + page.Length, 0);
    }

    /// <summary>Passes on the notes of a part, in the order in which they were appended.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public void Read(int number, Action<BlockNote> onNote)
    {
        if (_parts[number] is not { } part)
            return;
        var page = new BlockNote[PageNotes];
        var bytes = MemoryMarshal.AsBytes(page.AsSpan());
        foreach (var offset in part.Pages)
        {
            if (RandomAccess.Read(_file!, bytes, offset) < bytes.Length)
                throw new EndOfStreamException();
            Array.ForEach(page, onNote);
        }

        Array.ForEach(part.Recent[..part.Count], onNote);
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>Creates a file that disappears even if the process is killed.</summary>
    private SafeFileHandle CreateFile()
    {
        var path = Path.Join(folder, $"ipfs-cluster-{Guid.NewGuid():N}");
        var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None);
        File.Delete(path);
        return file;
    }

    private sealed class Part
    {
        public BlockNote[] Recent { get; } = new BlockNote[PageNotes];

        public int Count { get; set; }

        public List<long> Pages { get; } = [];
    }
}
