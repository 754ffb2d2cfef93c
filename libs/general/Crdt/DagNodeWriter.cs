namespace Crdt;

/// <summary>
/// Makes nodes of any number of changes: one where they fit into <see cref="Delta.MaxSize"/>, else several, one upon the other. The
/// changes are seen by readers of the transaction after <see cref="Flush"/>. One transaction, one caller.
/// </summary>
public sealed class DagNodeWriter(MerkleCrdt core, ICrdtTransaction transaction, CrdtOutput output, int maxSize = Delta.MaxSize)
{
    private readonly List<BlockId> _written = [];
    private DeltaBuilder _builder = new();

    /// <summary>Nodes made so far, in order.</summary>
    public IReadOnlyList<BlockId> Written => _written;

    /// <summary>Sets the value of a key. A value that does not fit into the current node gets a node of its own.</summary>
    public void Put(string key, ReadOnlyMemory<byte> value)
    {
        MakeRoom(Delta.SizeOf(new DeltaElement(key, value)));
        _builder.Put(key, value);
    }

    /// <summary>Sets the value of a key and removes earlier additions in one node, so that no replica sees the key without a value.</summary>
    public void Replace(string key, ReadOnlyMemory<byte> value, IEnumerable<NodeRef> earlier)
    {
        DeltaTombstone[] tombstones = [.. earlier.Select(node => DeltaTombstone.Create(key, node))];
        MakeRoom(Delta.SizeOf(new DeltaElement(key, value)) + tombstones.Sum(Delta.SizeOf));
        foreach (var tombstone in tombstones) _builder.Remove(tombstone);
        _builder.Put(key, value);
    }

    /// <summary>Removes what is known of a key, the additions made here included.</summary>
    public void Remove(string key, string note = "")
    {
        _builder.DropElements(key);
        foreach (var tombstone in DeltaBuilder.CreateTombstones(transaction, key))
            Remove(tombstone with { Note = note });
    }

    /// <summary>Removes one addition, which need not be merged yet.</summary>
    public void Remove(DeltaTombstone tombstone)
    {
        MakeRoom(Delta.SizeOf(tombstone));
        _builder.Remove(tombstone);
    }

    /// <summary>Commits what is collected, if anything is.</summary>
    public void Flush()
    {
        if (_builder.IsEmpty) return;
        _written.Add(core.Commit(transaction, _builder, output));
        _builder = new DeltaBuilder();
    }

    private void MakeRoom(int bytes)
    {
        if (_builder.Size + bytes > maxSize) Flush();
    }
}
