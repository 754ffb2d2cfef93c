namespace Crdt;

/// <summary>
/// Collects pins and unpins for one node. A removal covers the additions that are committed when it is called, and drops pending
/// additions of the same key. The cost of a call does not depend on the number of collected changes.
/// </summary>
public sealed class DeltaBuilder
{
    private readonly List<DeltaElement?> _elements = []; // null: dropped again
    private readonly Dictionary<string, List<int>> _places = new(StringComparer.Ordinal);
    private readonly List<DeltaTombstone> _tombstones = [];
    private readonly HashSet<DeltaTombstone> _removed = [];
    private readonly bool _keepDuplicates;
    private int _size;
    private int _additions;

    /// <param name="keepDuplicates">
    /// Whether to keep several additions of one key, and several tombstones of one addition, as batches of go-ds-crdt do. By default a later
    /// addition replaces an earlier one, because readers disagree about which of several counts.
    /// </param>
    public DeltaBuilder(bool keepDuplicates = false) => _keepDuplicates = keepDuplicates;

    /// <summary>Whether a commit would publish nothing.</summary>
    public bool IsEmpty => _additions == 0 && _tombstones.Count == 0;

    /// <summary>Bytes of the delta so far, without its priority.</summary>
    public int Size => _size;

    internal IEnumerable<string> AddedKeys => _places.Keys;

    /// <summary>Gives a key a value.</summary>
    public void Put(string key, ReadOnlyMemory<byte> value)
    {
        if (!_keepDuplicates) DropElements(key);
        var element = new DeltaElement(key, value);
        if (!_places.TryGetValue(key, out var list)) _places.Add(key, list = []);
        list.Add(_elements.Count);
        _elements.Add(element);
        _additions++;
        _size += Delta.SizeOf(element);
    }

    /// <summary>Removes what is known of a key.</summary>
    /// <returns>False when nothing committed is known, so that no tombstone was needed.</returns>
    public bool Remove(ICrdtTransaction transaction, string key)
    {
        DropElements(key);
        var tombstones = CreateTombstones(transaction, key);
        foreach (var tombstone in tombstones) Remove(tombstone);
        return tombstones.Length > 0;
    }

    internal static DeltaTombstone[] CreateTombstones(ICrdtTransaction transaction, string key) =>
    [
        .. KeyRecord.Load(transaction, key).Additions.Select(entry => DeltaTombstone.Create(key, entry.Node))
            .OrderBy(tombstone => tombstone.Id, StringComparer.Ordinal),
    ];

    internal void Remove(DeltaTombstone tombstone)
    {
        if (!_keepDuplicates && !_removed.Add(tombstone)) return;
        _tombstones.Add(tombstone);
        _size += Delta.SizeOf(tombstone);
    }

    internal void DropElements(string key)
    {
        if (!_places.Remove(key, out var list)) return;
        foreach (var place in list)
        {
            _size -= Delta.SizeOf(_elements[place]!.Value);
            _elements[place] = null;
            _additions--;
        }
    }

    internal Delta Build(ulong priority, Stamp stamp, Stamp[] linkStamps) => new()
    {
        Elements = [.. _elements.Where(element => element is not null).Select(element => element!.Value)],
        Tombstones = [.. _tombstones],
        Priority = priority,
        Stamp = stamp,
        LinkStamps = linkStamps,
    };
}
