namespace Cluster.Migration.Lsm;

/// <summary>Enumerates the entries of tables that do not overlap. Only one of them is open at a time, and only one block of it in memory.</summary>
internal sealed class TableCursor : EntryCursor
{
    private readonly string _folder;
    private readonly byte[] _from;
    private readonly Queue<TableDescription> _tables;
    private byte[] _lastKey = [];
    private ulong _lastTrailer;
    private ulong? _sequence;
    private Table? _table;
    private IEnumerator<EntryCursor>? _blocks;
    private EntryCursor? _block;

    /// <param name="folder">Folder of the database.</param>
    /// <param name="tables">Tables whose keys ascend.</param>
    /// <param name="from">Smallest key to return.</param>
    public TableCursor(string folder, IEnumerable<TableDescription> tables, byte[] from)
    {
        _folder = folder;
        _from = from;
        _tables = new Queue<TableDescription>(tables.Where(table => table.Largest.AsSpan().SequenceCompareTo(from) >= 0));
    }

    public override ReadOnlySpan<byte> Key => _block!.Key;

    public override ulong Trailer => _sequence is { } sequence ? (sequence << 8) | (byte)_block!.Trailer : _block!.Trailer;

    public override ReadOnlySpan<byte> Value => _block!.Value;

    /// <summary>Returns the file of a table; other programs use another name for it.</summary>
    public static string GetPath(string folder, ulong number)
    {
        var path = Path.Combine(folder, $"{number:D6}.ldb");
        return File.Exists(path) ? path : Path.ChangeExtension(path, "sst");
    }

    public override bool MoveNext()
    {
        while (true)
        {
            while (_block is not null && _block.MoveNext())
            {
                CheckOrder();
                if (Key.SequenceCompareTo(_from) >= 0)
                    return true;
            }

            if (_blocks is not null && _blocks.MoveNext())
                _block = _blocks.Current;
            else if (!OpenNext())
                return false;
        }
    }

    public override void Dispose()
    {
        CloseTable();
        base.Dispose();
    }

    private bool OpenNext()
    {
        CloseTable();
        if (!_tables.TryDequeue(out var next))
            return false;
        _table = new Table(GetPath(_folder, next.Number));
        _blocks = _table.ReadBlocks(_from).GetEnumerator();
        _sequence = next.Sequence;
        return true;
    }

    private void CloseTable()
    {
        _blocks?.Dispose();
        _table?.Dispose();
        (_block, _blocks, _table) = (null, null, null);
    }

    private void CheckOrder()
    {
        var order = Key.SequenceCompareTo(_lastKey);
        if (order < 0 || (order == 0 && _lastKey.Length > 0 && Trailer >= _lastTrailer))
            throw new UnreadableDataException("the keys of a table are not in order");
        if (order != 0)
            _lastKey = Key.ToArray();
        _lastTrailer = Trailer;
    }
}
