using System.Buffers.Binary;
using System.Globalization;
using Cluster.Migration.Lsm;

namespace Cluster.Migration.Badger;

/// <summary>Reads a database of Badger 1.6 or 3: tables, logs with what is in no table yet, and value logs.</summary>
internal sealed class BadgerDatabase : IDatastoreReader
{
    private static readonly Comparer<byte[]> order = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    private readonly string _folder;
    private readonly bool _isVersion3;
    private readonly BadgerValueLogs _logs;
    private readonly BadgerMemory _memory;

    /// <summary>Tables in the order of their keys that do not overlap; the newest first, because garbage collection writes a version again.</summary>
    private readonly List<List<(BadgerTableDescription Table, byte[] Smallest)>> _sources = [];

    private MergingCursor? _moved;

    /// <param name="folder">The folder.</param>
    /// <param name="isVersion3">The version of the database.</param>
    public BadgerDatabase(string folder, bool isVersion3)
    {
        _folder = folder;
        _isVersion3 = isVersion3;
        _logs = new BadgerValueLogs(folder, isVersion3);
        _memory = new BadgerMemory(_logs);
        try
        {
            var manifest = BadgerManifest.Read(File.ReadAllBytes(Path.Combine(folder, "MANIFEST")));
            if (manifest.IsVersion3 != isVersion3)
                throw new UnreadableDataException($"{folder} has the data of another version of Badger");
            AddTables(manifest);
            if (isVersion3)
                AddMemoryLogs();
            else
                AddValueLogs();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public IDatastoreCursor Scan(ReadOnlySpan<byte> prefix) => CreateCursor(prefix.ToArray(), prefix.ToArray());

    /// <inheritdoc/>
    public void Dispose()
    {
        _moved?.Dispose();
        _logs.Dispose();
    }

    private MergingCursor CreateCursor(byte[] from, byte[] prefix) =>
        new([_memory.CreateCursor(from), .. _sources.Select(tables => new Cursor(this, tables, from))], [], prefix);

    private string PathOf(BadgerTableDescription table) => Path.Combine(_folder, table.Number.ToString("D6", CultureInfo.InvariantCulture) + ".sst");

    private void AddTables(BadgerManifest manifest)
    {
        foreach (var level in manifest.Tables.GroupBy(static table => table.Level).OrderBy(static level => level.Key))
        {
            var tables = new List<(BadgerTableDescription Table, byte[] Smallest)>();
            foreach (var description in level.OrderByDescending(static table => table.Number))
            {
                BadgerTable.Verify(PathOf(description), description);
                using var table = new BadgerTable(PathOf(description), description, _logs, _isVersion3);
                tables.Add((description, table.Smallest));
            }

            if (level.Key == 0)
                _sources.AddRange(tables.Select(static table => new List<(BadgerTableDescription, byte[])> { table }));
            else
                _sources.Add([.. tables.OrderBy(static table => table.Smallest, order)]);
        }
    }

    /// <summary>Adds the logs of changes of version 3. They are deleted when their changes are in a table.</summary>
    private void AddMemoryLogs()
    {
        var paths = Directory.GetFiles(_folder, "*.mem").Order(StringComparer.Ordinal).ToArray();
        foreach (var path in paths)
        {
            var log = File.ReadAllBytes(path);
            if (log.Length < BadgerLog.HeaderSize)
                continue;
            if (BinaryPrimitives.ReadUInt64BigEndian(log) != 0)
                throw new UnreadableDataException("the data is encrypted");
            foreach (var (key, value, _, _) in BadgerLog.Replay(log, BadgerLog.HeaderSize, isVersion3: true, mayBeTorn: path == paths[^1]))
                _memory.Add(key, value);
        }
    }

    /// <summary>Adds what the value logs of version 1 have after the place up to which they are in the tables.</summary>
    private void AddValueLogs()
    {
        uint first = 0, start = 0;
        using (var head = CreateCursor("!badger!head"u8.ToArray(), "!badger!head"u8.ToArray()))
        {
            if (head.MoveNext() && head.Value.Length == 12)
                (first, start) = (BinaryPrimitives.ReadUInt32BigEndian(head.Value), BinaryPrimitives.ReadUInt32BigEndian(head.Value[4..]) + BinaryPrimitives.ReadUInt32BigEndian(head.Value[8..]));
        }

        var paths = Directory.GetFiles(_folder, "*.vlog").Order(StringComparer.Ordinal).ToArray();
        if (paths.Length == 0)
            throw new UnreadableDataException($"{_folder} has no value log");
        foreach (var path in paths)
        {
            if (!uint.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                throw new UnreadableDataException($"{path} has an unknown name");
            if (number < first)
                continue;
            var from = number == first ? start : 0;
            if (from > new FileInfo(path).Length)
                throw new UnreadableDataException($"{path} is shorter than it was");
            foreach (var (key, value, offset, length) in BadgerLog.Replay(File.ReadAllBytes(path), (int)from, isVersion3: false, mayBeTorn: path == paths[^1]))
                _memory.Add(key, ToPointer(value, number, offset, length));
        }

        _logs.FindMoved = FindMoved;
    }

    /// <summary>Leaves a value in its log, so that a long log needs little memory.</summary>
    private static BadgerValue ToPointer(BadgerValue value, uint number, int offset, int length)
    {
        var pointer = new byte[12];
        BinaryPrimitives.WriteUInt32BigEndian(pointer, number);
        BinaryPrimitives.WriteInt32BigEndian(pointer.AsSpan(4), length);
        BinaryPrimitives.WriteInt32BigEndian(pointer.AsSpan(8), offset);
        return value with { Flags = (byte)(value.Flags | BadgerValue.Pointer), Content = pointer };
    }

    /// <summary>Finds the second entry of a value whose log was deleted. Keys are asked for in order, so that one cursor does for all of them.</summary>
    private bool FindMoved(ReadOnlySpan<byte> key, out byte[] value)
    {
        byte[] target = [.. "!badger!move"u8, .. key[..^8]];
        value = [];
        if (key.StartsWith("!badger!"u8))
            return false;
        if (_moved is null || _moved.Key.SequenceCompareTo(target) > 0)
        {
            _moved?.Dispose();
            _moved = CreateCursor(target, "!badger!move"u8.ToArray());
            _moved.MoveNext();
        }

        while (_moved.Key.SequenceCompareTo(target) < 0 && _moved.MoveNext())
        {
            // Entries of other keys.
        }

        value = _moved.Value.ToArray();
        return _moved.Key.SequenceEqual(target) && _moved.Version == ~BinaryPrimitives.ReadUInt64BigEndian(key[^8..]);
    }

    /// <summary>Enumerates the entries of tables that do not overlap.</summary>
    private sealed class Cursor : EntryCursor
    {
        private readonly BadgerDatabase _database;
        private readonly byte[] _from;
        private readonly Queue<BadgerTableDescription> _tables;
        private BadgerTable? _table;
        private IEnumerator<EntryCursor>? _blocks;
        private EntryCursor? _block;

        public Cursor(BadgerDatabase database, List<(BadgerTableDescription Table, byte[] Smallest)> tables, byte[] from)
        {
            _database = database;
            _from = from;
            var first = Math.Max(0, tables.FindLastIndex(table => order.Compare(table.Smallest, from) < 0));
            _tables = new Queue<BadgerTableDescription>(tables.Skip(first).Select(static table => table.Table));
        }

        public override ReadOnlySpan<byte> Key => _block!.Key;

        public override ulong Trailer => _block!.Trailer;

        public override ReadOnlySpan<byte> Value => _block!.Value;

        public override bool MoveNext()
        {
            while (true)
            {
                while (_block is not null && _block.MoveNext())
                {
                    if (Key.SequenceCompareTo(_from) >= 0)
                        return true;
                }

                if (_blocks is not null && _blocks.MoveNext())
                {
                    _block = _blocks.Current;
                    continue;
                }

                CloseTable();
                if (!_tables.TryDequeue(out var next))
                    return false;
                _table = new BadgerTable(_database.PathOf(next), next, _database._logs, _database._isVersion3);
                _blocks = _table.ReadBlocks(_from).GetEnumerator();
            }
        }

        public override void Dispose()
        {
            CloseTable();
            base.Dispose();
        }

        private void CloseTable()
        {
            _blocks?.Dispose();
            _table?.Dispose();
            (_table, _blocks, _block) = (null, null, null);
        }
    }
}
