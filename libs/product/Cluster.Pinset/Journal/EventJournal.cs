using System.Buffers;
using System.Buffers.Binary;
using Cluster.Storage;

namespace Cluster.Pinset.Journal;

/// <summary>
/// All that the local peer saw happen, in order, up to <see cref="PinStoreOptions.MaxJournalBytes"/>. Unlike the change log it keeps
/// changes that later ones have undone. The entries of a commit share rows, because a write costs by the key. Thread-safe.
/// </summary>
public sealed class EventJournal
{
    /// <summary>The bytes of entries after which a row and a page end.</summary>
    public const int PageBytes = 32 << 10;

    /// <summary>Prefix of: offset of the end of a row → <see cref="JournalRowCodec"/>.</summary>
    private const byte Prefix = 0x45;

    private readonly PinStore _store;
    private readonly Lock _lock = new();
    private TaskCompletionSource? _appended;
    private JournalPosition _end;

    internal EventJournal(PinStore store)
    {
        _store = store;
        using var rows = store.Database.CreateCursor(CursorRange.Prefix([Prefix]));
        if (rows.SeekToLast())
            _end = new(ReadEnd(rows), JournalRowCodec.ReadRun(rows.Value));
    }

    /// <summary>The place after the newest entry.</summary>
    public JournalPosition End
    {
        get
        {
            lock (_lock)
                return _end;
        }
    }

    /// <summary>Appends entries in one write with a batch of the caller. The next commit of the pinset syncs them.</summary>
    public void Append(WriteBatch batch, params ReadOnlySpan<JournalEntry> entries)
    {
        lock (_store.WriteLock)
        {
            var end = Stage(batch, entries);
            _store.Database.Write(batch, Durability.Buffered);
            Publish(end);
        }
    }

    /// <summary>Completes when there is an entry after a position.</summary>
    public Task WaitAsync(JournalPosition position, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            return _end.Offset > position.Offset
                ? Task.CompletedTask
                : (_appended ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Reads a page of the entries after a position; none at the end.</summary>
    /// <returns>False if the position is unknown. The page then has the oldest entries if it lies before them, and else none.</returns>
    public bool TryReadAfter(JournalPosition position, out List<JournalEntry> page)
    {
        page = [];
        if (position == End)
            return true;
        using var rows = _store.Database.CreateCursor(CursorRange.FromRange(GetKey(position.Offset), [Prefix + 1]), fillCache: false);
        if (!rows.MoveNext())
            return false;
        var (start, isTrimmed) = (ReadStart(rows), IsTrimmed(position, rows));
        if (!isTrimmed && !IsOfRun(position, rows))
            return false;
        do
            page.AddRange(ReadRow(rows).Where(entry => entry.Position.Offset > position.Offset));
        while (ReadEnd(rows) - Math.Max(start, position.Offset) < PageBytes && rows.MoveNext());
        return !isTrimmed;
    }

    /// <summary>Returns whether a position is one of this journal, and all entries after it are still kept.</summary>
    public bool Contains(JournalPosition position)
    {
        if (position == End)
            return true;
        using var rows = _store.Database.CreateCursor(CursorRange.FromRange(GetKey(position.Offset), [Prefix + 1]), fillCache: false);
        return rows.MoveNext() && !IsTrimmed(position, rows) && IsOfRun(position, rows);
    }

    /// <summary>Returns whether a position is one of another journal.</summary>
    public bool IsForeign(JournalPosition position) => !TryReadAfter(position, out var page) && page.Count == 0;

    /// <summary>Lists the entries up to a position, the newest first.</summary>
    public IEnumerable<JournalEntry> ListBackFrom(JournalPosition position)
    {
        using var rows = _store.Database.CreateCursor(CursorRange.Prefix([Prefix]), fillCache: false);
        if (!rows.Seek(GetKey(position.Offset)))
            yield break;
        do
        {
            foreach (var entry in ReadRow(rows).TakeWhile(entry => entry.Position.Offset <= position.Offset).Reverse())
                yield return entry;
        }
        while (rows.MovePrevious());
    }

    /// <summary>Lists the entries that end at the given offsets, in their order. It leaves out those that are no longer kept.</summary>
    public IEnumerable<JournalEntry> ListAt(IEnumerable<ulong> offsets)
    {
        using var rows = _store.Database.CreateCursor(CursorRange.Prefix([Prefix]), fillCache: false);
        var row = new Dictionary<ulong, JournalEntry>();
        foreach (var offset in offsets)
        {
            if (!row.ContainsKey(offset) && rows.Seek(GetKey(offset)) && ReadStart(rows) < offset)
                row = ReadRow(rows).ToDictionary(static entry => entry.Position.Offset);
            if (row.TryGetValue(offset, out var found))
                yield return found;
        }
    }

    /// <summary>Returns the number of bytes at the start of the journal that are no longer kept.</summary>
    public ulong GetTrimmedBytes()
    {
        using var rows = _store.Database.CreateCursor(CursorRange.Prefix([Prefix]), fillCache: false);
        return rows.MoveNext() ? ReadStart(rows) : 0;
    }

    /// <summary>Adds entries to a batch and returns their end. The caller holds the write lock until <see cref="Publish"/>.</summary>
    internal JournalPosition Stage(WriteBatch batch, params ReadOnlySpan<JournalEntry> entries)
    {
        var end = _end;
        while (!entries.IsEmpty)
        {
            var (count, size) = (0, JournalRowCodec.HeaderBytes);
            while (count < entries.Length && size < PageBytes)
                size += JournalRowCodec.GetSize(entries[count++]);
            end = new(end.Offset + (ulong)size, _store.Runs.Current);
            var row = ArrayPool<byte>.Shared.Rent(size);
            JournalRowCodec.Write(row, end.Run, _store.Options.TimeProvider.GetUtcNow(), entries[..count]);
            batch.Put(GetKey(end.Offset), row.AsSpan(0, size));
            ArrayPool<byte>.Shared.Return(row);
            entries = entries[count..];
        }

        // In steps, because each deletion of a range slows the reads until it is compacted.
        var step = (ulong)_store.Options.MaxJournalBytes / 4;
        if (end.Offset / step > _end.Offset / step && end.Offset >= 4 * step)
            batch.DeleteRange([Prefix], GetKey(end.Offset - (3 * step)));
        return end;
    }

    internal void Publish(JournalPosition end)
    {
        lock (_lock)
        {
            if (end == _end)
                return;
            _end = end;
            _appended?.SetResult();
            _appended = null;
        }
    }

    private static IEnumerable<JournalEntry> ReadRow(Cursor row) => JournalRowCodec.Read(row.Value.ToArray(), ReadEnd(row));

    private static bool IsTrimmed(JournalPosition position, Cursor row) => ReadStart(row) is > 0 and var start && start >= position.Offset;

    private static bool IsOfRun(JournalPosition position, Cursor row) =>
        position == default || JournalRowCodec.ReadRun(row.Value) == position.Run;

    private static ulong ReadStart(Cursor row) => ReadEnd(row) - (ulong)row.Value.Length;

    private static ulong ReadEnd(Cursor row) => BinaryPrimitives.ReadUInt64BigEndian(row.Key[1..]);

    private static byte[] GetKey(ulong end)
    {
        var key = new byte[1 + sizeof(ulong)];
        key[0] = Prefix;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), end);
        return key;
    }
}
