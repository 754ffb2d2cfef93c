using System.Buffers.Binary;

namespace Cluster.Migration.Raft;

/// <summary>
/// Reads a BoltDB file: a tree of pages in buckets, and two meta pages, of which the valid one with the higher transaction number counts.
/// </summary>
internal sealed class BoltDatabase
{
    private const int PageHeader = 16;
    private const int ElementHeader = 16;
    private const int MetaLength = 64;
    private const int MaxDepth = 32;

    private readonly byte[] _file;
    private readonly int _pageSize;
    private readonly ulong _root;
    private readonly ulong _pages;

    public BoltDatabase(byte[] file)
    {
        _file = file;
        ulong? latest = null;

        // The second meta page follows the first one, whose size it has itself: usually that of a memory page.
        foreach (var offset in new[] { 0, 4096, 8192, 16384, 32768, 65536 })
        {
            if (TryReadMeta(offset) is not { } meta || (offset > 0 && meta.PageSize != offset) || (latest is { } other && other > meta.Transaction))
                continue;
            (latest, _pageSize, _root, _pages) = (meta.Transaction, meta.PageSize, meta.Root, meta.Pages);
        }

        if (latest is null)
            throw new UnreadableDataException("the file is no database of BoltDB, or damaged");
        if (_pages > (ulong)(file.Length / _pageSize))
            throw new UnreadableDataException("the database is shorter than it was");
    }

    /// <summary>Returns the entries of a bucket in the order of their keys; none if it does not exist.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> Read(string bucket)
    {
        var name = System.Text.Encoding.UTF8.GetBytes(bucket);
        foreach (var (key, value, isBucket) in Walk(Page(_root), 0))
        {
            if (!isBucket || !key.Span.SequenceEqual(name))
                continue;
            if (value.Length < 16)
                throw new UnreadableDataException("a bucket has an invalid header");
            var root = BinaryPrimitives.ReadUInt64LittleEndian(value.Span);

            // A small bucket is stored in its entry.
            foreach (var entry in Walk(root == 0 ? value[16..] : Page(root), 0))
                yield return (entry.Key, entry.Value);
        }
    }

    private (int PageSize, ulong Root, ulong Pages, ulong Transaction)? TryReadMeta(int offset)
    {
        if (offset + PageHeader + MetaLength > _file.Length)
            return null;
        var meta = _file.AsSpan(offset + PageHeader, MetaLength);
        if (BinaryPrimitives.ReadUInt32LittleEndian(meta) != 0xed0cdaed)
            return null;
        if (BinaryPrimitives.ReadUInt32LittleEndian(meta[4..]) != 2)
            throw new UnreadableDataException("the database of BoltDB has an unknown version");
        var checksum = 14695981039346656037ul;
        foreach (var value in meta[..56])
            checksum = unchecked((checksum ^ value) * 1099511628211);
        var pageSize = BinaryPrimitives.ReadUInt32LittleEndian(meta[8..]);
        if (checksum != BinaryPrimitives.ReadUInt64LittleEndian(meta[56..]) || pageSize is < 1024 or > 65536)
            return null;
        return ((int)pageSize, BinaryPrimitives.ReadUInt64LittleEndian(meta[16..]), BinaryPrimitives.ReadUInt64LittleEndian(meta[40..]),
            BinaryPrimitives.ReadUInt64LittleEndian(meta[48..]));
    }

    private ReadOnlyMemory<byte> Page(ulong number)
    {
        if (number >= _pages)
            throw new UnreadableDataException("a page lies outside the database");
        var start = (int)number * _pageSize;
        var further = BinaryPrimitives.ReadUInt32LittleEndian(_file.AsSpan(start + 12));
        return BinaryPrimitives.ReadUInt64LittleEndian(_file.AsSpan(start)) == number && further < _pages - number
            ? _file.AsMemory(start, (int)(further + 1) * _pageSize)
            : throw new UnreadableDataException("a page of the database is damaged");
    }

    private IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, bool IsBucket)> Walk(ReadOnlyMemory<byte> page, int depth)
    {
        const int branch = 1;
        const int leaf = 2;
        if (page.Length < PageHeader || depth > MaxDepth)
            throw new UnreadableDataException("a page of the database is damaged");
        var kind = BinaryPrimitives.ReadUInt16LittleEndian(page.Span[8..]);
        int count = BinaryPrimitives.ReadUInt16LittleEndian(page.Span[10..]);
        if (kind is not (branch or leaf) || PageHeader + (count * ElementHeader) > page.Length)
            throw new UnreadableDataException("a page of the database is damaged");
        for (var i = 0; i < count; i++)
        {
            var element = page[(PageHeader + (i * ElementHeader))..];
            if (kind == branch)
            {
                foreach (var entry in Walk(Page(BinaryPrimitives.ReadUInt64LittleEndian(element.Span[8..])), depth + 1))
                    yield return entry;
                continue;
            }

            var (flags, position, keyLength, valueLength) = (Number(element, 0), Number(element, 4), Number(element, 8), Number(element, 12));
            if ((long)position + keyLength + valueLength > element.Length)
                throw new UnreadableDataException("an entry of the database is damaged");
            yield return (element.Slice((int)position, (int)keyLength), element.Slice((int)(position + keyLength), (int)valueLength), flags == 1);
        }
    }

    private static uint Number(ReadOnlyMemory<byte> bytes, int offset) => BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[offset..]);
}
