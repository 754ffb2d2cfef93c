namespace Cluster.Backup;

/// <summary>The state of a block during the walks.</summary>
internal enum Mark
{
    None,

    /// <summary>The block is needed, but nothing is known of those below it.</summary>
    Needed,

    /// <summary>A walk has entered the block, and has not found everything below it.</summary>
    Reached,

    /// <summary>The block and everything below it are stored.</summary>
    Whole,
}

/// <summary>One <see cref="Mark"/> for each row, in two bits.</summary>
internal sealed class MarkSet(long capacity)
{
    private readonly byte[] _bits = new byte[(capacity + 3) / 4];

    public long Capacity => _bits.Length * 4L;

    public Mark this[long row]
    {
        get => (Mark)((_bits[row / 4] >> GetShift(row)) & 3);
        set => _bits[row / 4] = (byte)((_bits[row / 4] & ~(3 << GetShift(row))) | ((int)value << GetShift(row)));
    }

    private static int GetShift(long row) => (int)(row % 4) * 2;
}

/// <summary>A row that a look-up has found. It is valid until the index changes.</summary>
internal readonly struct FoundRow(IndexRow row, MarkSet marks, long position)
{
    public IndexRow Row => row;

    public Mark Mark => marks[position];

    /// <summary>The row's place, for a caller that keeps marks of its own.</summary>
    public (MarkSet Set, long Position) Place => (marks, position);

    public void SetMark(Mark mark) => marks[position] = mark;
}

/// <summary>Rows in a temporary file, sorted by key. The memory holds the first key of each page, so a look-up is one read.</summary>
internal sealed class SortedRun(string folder, long capacity, int level) : IDisposable
{
    private const int PageRows = 128;
    private const int PageSize = PageRows * IndexRow.Size;

    private readonly ScratchFile _file = new(folder);
    private readonly List<UInt128> _firstKeys = new((int)(capacity / PageRows) + 1);
    private readonly MarkSet _marks = new(capacity);
    private readonly byte[] _page = new byte[PageSize];

    /// <summary>The number of merges that the rows have been through.</summary>
    public int Level => level;

    public long Count { get; private set; }

    /// <summary>Adds a row whose key is not below the last. All rows come before the first read.</summary>
    public void Append(IndexRow row, Mark mark)
    {
        if (Count % PageRows == 0)
            _firstKeys.Add(row.Key);
        row.Write(_page);
        _file.Append(_page.AsSpan(0, IndexRow.Size));
        _marks[Count++] = mark;
    }

    public FoundRow? Find(UInt128 key)
    {
        var page = _firstKeys.BinarySearch(key) is var found && found >= 0 ? found : ~found - 1;
        if (page < 0)
            return null;
        var (low, high) = (0, (_file.Read(_page.AsSpan(0, GetLength(page)), (long)page * PageSize) / IndexRow.Size) - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var row = _page.AsSpan(middle * IndexRow.Size);
            var order = IndexRow.ReadKey(row).CompareTo(key);
            if (order == 0)
                return new(IndexRow.Read(row), _marks, ((long)page * PageRows) + middle);
            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return null;
    }

    public IEnumerable<FoundRow> ReadAll()
    {
        const int BufferRows = 8 * PageRows;
        var buffer = new byte[Math.Min(Count, BufferRows) * IndexRow.Size];
        for (long i = 0; i < Count; i++)
        {
            if (i % BufferRows == 0)
                _file.Read(buffer, i * IndexRow.Size);
            yield return new(IndexRow.Read(buffer.AsSpan((int)(i % BufferRows) * IndexRow.Size)), _marks, i);
        }
    }

    public void Dispose() => _file.Dispose();

    private int GetLength(int page) => (int)Math.Min(PageRows, Count - ((long)page * PageRows)) * IndexRow.Size;
}
