using System.Text;

namespace Cluster.Migration;

/// <summary>A key of the replicated set with everything that is recorded of it.</summary>
/// <param name="Key">The key, with its leading slash.</param>
/// <param name="Value">Its value; null if it has none.</param>
/// <param name="Priority">Priority of the value.</param>
/// <param name="Additions">Ids of the nodes that have added the key.</param>
/// <param name="Removals">Ids of those nodes whose addition was removed.</param>
public sealed record CrdtKey(string Key, byte[]? Value, ulong Priority, IReadOnlyList<string> Additions, IReadOnlyList<string> Removals);

/// <summary>
/// The replicated set as v1.1.6 (go-ds-crdt) stores it, below a namespace: <c>h/</c> heads, <c>b/</c> merged nodes and <c>b/blocks/</c> their bytes,
/// <c>s/k/</c> values with priorities, <c>s/s/</c> additions, <c>s/t/</c> removals, <c>d</c> if a repair is due. Ids are multihashes in base32.
/// </summary>
public sealed class CrdtData
{
    private const int CurrentVersion = 1;

    private readonly IDatastoreReader _store;
    private readonly string _root;

    /// <param name="store">The database.</param>
    /// <param name="keyNamespace">The setting <c>crdt.datastore_namespace</c>.</param>
    /// <exception cref="UnreadableDataException">The set has another version.</exception>
    public CrdtData(IDatastoreReader store, string keyNamespace)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(keyNamespace);
        _store = store;
        _root = "/" + keyNamespace.Trim('/') + "/";
        using var any = Scan("");
        IsEmpty = !any.MoveNext();
        if (IsEmpty)
            return;
        using var version = Scan("crdt_version");
        if (!version.MoveNext() || Number(version.Value) != CurrentVersion + 1)
            throw new UnreadableDataException("the replicated set was written by another version than v1.1.6; start and stop v1.1.6 once, which migrates it");
    }

    /// <summary>Whether nothing is stored: the peer has never pinned or received anything.</summary>
    public bool IsEmpty { get; }

    /// <summary>Returns the ids of the heads.</summary>
    public IEnumerable<string> ReadHeads() => ReadIds("h/");

    /// <summary>Returns the ids of the merged nodes.</summary>
    public IEnumerable<string> ReadMerged() => ReadIds("b/");

    /// <summary>Returns the stored nodes, also those that are not merged.</summary>
    public IEnumerable<(string Id, byte[] Bytes)> ReadBlocks()
    {
        using var blocks = Scan("b/blocks/");
        while (blocks.MoveNext())
            yield return (Name(blocks.Key, "b/blocks/"), blocks.Value.ToArray());
    }

    /// <summary>Returns the bytes of a stored node; null if it is not stored.</summary>
    /// <param name="id">Its id, with a slash before it or without.</param>
    public byte[]? ReadBlock(string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        using var block = Scan("b/blocks/" + id.TrimStart('/'));
        return block.MoveNext() ? block.Value.ToArray() : null;
    }

    /// <summary>Returns the keys in the order of their bytes.</summary>
    public IEnumerable<CrdtKey> ReadKeys()
    {
        using var values = new Group(Scan("s/k/"), _root.Length + 4);
        using var additions = new Group(Scan("s/s/"), _root.Length + 4);
        using var removals = new Group(Scan("s/t/"), _root.Length + 4);
        while (true)
        {
            Group?[] begun = [values.Key is null ? null : values, additions.Key is null ? null : additions, removals.Key is null ? null : removals];
            var key = begun.OfType<Group>().Select(static group => group.Key).Min(StringComparer.Ordinal);
            if (key is null)
                yield break;
            byte[]? value = null;
            ulong priority = 0;
            foreach (var (name, bytes) in values.Take(key))
            {
                if (name == "v")
                    value = bytes;
                else if (name == "p")
                    priority = Number(bytes) is var stored and > 0 ? stored - 1 : 0;
                else
                    throw new UnreadableDataException($"the replicated set has the unknown entry {key}{name}");
            }

            yield return new CrdtKey(
                "/" + key.TrimEnd('/'), value, priority, [.. additions.Take(key).Select(static entry => entry.Name)], [.. removals.Take(key).Select(static entry => entry.Name)]);
        }
    }

    private static ulong Number(ReadOnlySpan<byte> bytes)
    {
        var reader = new SpanReader(bytes);
        return reader.Varint();
    }

    private IDatastoreCursor Scan(string prefix) => _store.Scan(Encoding.UTF8.GetBytes(_root + prefix));

    private string Name(ReadOnlySpan<byte> key, string prefix) => Encoding.UTF8.GetString(key[(_root.Length + prefix.Length)..]);

    private IEnumerable<string> ReadIds(string prefix)
    {
        using var entries = Scan(prefix);
        while (entries.MoveNext())
        {
            // Names in lower case, which come last, are not ids: the blocks.
            var name = Name(entries.Key, prefix);
            if (name.Length > 0 && char.IsAsciiLetterLower(name[0]))
                yield break;
            yield return name;
        }
    }

    /// <summary>Entries <c>[key]/[name]</c>, taken key by key. A key includes its last slash, so that keys have the order of the entries.</summary>
    private sealed class Group : IDisposable
    {
        private readonly IDatastoreCursor _entries;
        private readonly int _start;
        private string _name = "";

        public Group(IDatastoreCursor entries, int start)
        {
            _entries = entries;
            _start = start;
            Move();
        }

        public string? Key { get; private set; }

        public List<(string Name, byte[] Value)> Take(string key)
        {
            var taken = new List<(string, byte[])>();
            for (; Key == key; Move())
                taken.Add((_name, _entries.Value.ToArray()));
            return taken;
        }

        public void Dispose() => _entries.Dispose();

        private void Move()
        {
            var before = Key;
            if (!_entries.MoveNext())
            {
                Key = null;
                return;
            }

            var text = Encoding.UTF8.GetString(_entries.Key[_start..]);
            var slash = text.LastIndexOf('/') + 1;
            (Key, _name) = (text[..slash], text[slash..]);
            if (slash < 2 || string.CompareOrdinal(before, Key) > 0)
                throw new UnreadableDataException($"the replicated set has the unknown entry {text}");
        }
    }
}
