using System.Globalization;
using System.Numerics;
using Ipld.Hashing;

namespace Ipld;

// A stored directory that is being changed. Of a HAMT it knows only the tables that it was given, and keeps the links to the others.
internal sealed partial class DirectoryNode
{
    private readonly Dictionary<TablePlace, DagPbLink> _unread = [];
    private long _storedBytes;
    private int _storedEntries;

    /// <summary>Opens a directory by its first block. A HAMT keeps its own fanout.</summary>
    /// <exception cref="InvalidDataException">The block is malformed.</exception>
    public static DirectoryNode Open(FileNode root, CidPrefix prefix, DagShape shape)
    {
        var isSharded = root.Fields.Type == UnixFsType.HamtShard;
        if (isSharded)
        {
            shape = root.Fields.Fanout is >= 8 and <= 1024 and var fanout && BitOperations.IsPow2(fanout)
                ? shape with { HamtFanout = (int)fanout }
                : throw CreateMalformedError();
        }

        var directory = new DirectoryNode(prefix, shape) { Attributes = EntryAttributes.FromNode(root.Fields) };
        directory._storedBytes = directory._estimate;
        if (isSharded)
        {
            directory.AddTable(default, root);
        }
        else
        {
            foreach (var link in root.Links)
                directory.AddStored(link.Name, link);
        }

        return directory;
    }

    /// <summary>Returns the table that must be added before a name is looked up or changed; null if there is none.</summary>
    public (TablePlace Place, Cid Cid)? FindUnreadTable(string name)
    {
        var hash = Murmur3.Hash(FileNameText.ToBytes(name));
        for (var depth = 1; depth * _slotBits <= 64; depth++)
        {
            if (_unread.TryGetValue(GetPlace(hash, depth), out var table))
                return (GetPlace(hash, depth), table.Cid);
        }

        return null;
    }

    /// <summary>Takes in the entries of a table, and its links to further tables.</summary>
    /// <exception cref="InvalidDataException">The table is malformed, so encoding it again could lose an entry.</exception>
    public void AddTable(TablePlace place, FileNode? table)
    {
        var (depth, digits, slots) = (place.Depth + 1, (_slotBits + 3) / 4, new HashSet<int>());
        if (table is not { Fields: { Type: UnixFsType.HamtShard, HashType: MultihashCode.Murmur3 } }
            || table.Fields.Fanout != (ulong)_shape.HamtFanout || depth * _slotBits > 64 || (place.Depth > 0 && table.Links.Count == 0))
        {
            throw CreateMalformedError();
        }

        _unread.Remove(place);
        foreach (var (link, name) in table.ListEntries())
        {
            var label = link.NameBytes.Span;
            if (label.Length < digits || !int.TryParse(label[..digits], NumberStyles.AllowHexSpecifier, null, out var slot)
                || slot >= _shape.HamtFanout || !slots.Add(slot))
            {
                throw CreateMalformedError();
            }

            var below = new TablePlace(place.Hash | ((ulong)(uint)slot << (64 - (depth * _slotBits))), depth);
            if (name is null)
                _unread.Add(below, link with { NameBytes = default });
            else if (GetPlace(Murmur3.Hash(label[digits..]), depth) == below)
                AddStored(name, link);
            else
                throw CreateMalformedError();
        }
    }

    /// <summary>Returns the link of an entry, whose CID is undefined if the name is absent.</summary>
    public DagPbLink Find(string name) => _entries.GetValueOrDefault(name);

    public void Remove(string name)
    {
        if (_entries.Remove(name, out var link))
            _estimate -= Measure(link);
    }

    /// <summary>
    /// Decides between one block and a HAMT, as an import of all entries would. A HAMT does not record its size, so one that has shrunk is
    /// read until it is known to be still too large for one block.
    /// </summary>
    /// <returns>The tables of which some must be added before this is called again; none if the form is decided.</returns>
    public IEnumerable<(TablePlace Place, Cid Cid)> ChooseForm()
    {
        // A table exists only for two or more entries, and their CIDs are as long as its own.
        var leastBytes = _estimate + _unread.Values.Sum(static table => 2L * (table.Cid.Bytes.Length + 1));
        var hasShrunk = _estimate < _storedBytes || _entries.Count < _storedEntries;
        _sharded = ExceedsBlock(leastBytes, _entries.Count + (2L * _unread.Count)) || (_unread.Count > 0 && !hasShrunk);
        return _sharded ? [] : _unread.OrderBy(static table => table.Key.Depth).Select(static table => (table.Key, table.Value.Cid));
    }

    private static InvalidDataException CreateMalformedError() => new("a table of a large directory is malformed");

    private void AddStored(string name, DagPbLink link)
    {
        if (Contains(name))
            throw new InvalidDataException("a directory has two entries with the same name");
        Set(name, link.Cid, link.Size);
        (_storedBytes, _storedEntries) = (_storedBytes + Measure(_entries[name]), _storedEntries + 1);
    }

    private TablePlace GetPlace(ulong hash, int depth) => new(hash & (ulong.MaxValue << (64 - (depth * _slotBits))), depth);

    /// <summary>The position of a table in a HAMT.</summary>
    /// <param name="Hash">The leading bits that the hashes of all its names share, followed by zeros.</param>
    /// <param name="Depth">The number of tables above it.</param>
    internal readonly record struct TablePlace(ulong Hash, int Depth);
}
