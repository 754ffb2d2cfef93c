namespace Cluster.Ctl.Pulling;

/// <summary>The recorded state of one local directory after earlier pulls. The records of its files are on the disk.</summary>
internal sealed class DirectoryRecords
{
    /// <summary>The records in the saved state.</summary>
    public Chunk Saved { get; init; }

    /// <summary>The mode that a pull has left it with; null if no pull is known to have had that directory.</summary>
    public uint? Mode { get; set; }

    /// <summary>Whether this run has found that it still exists.</summary>
    public bool IsVisited { get; set; }

    /// <summary>The newest change of a record since the saved state. Each change names the one before it.</summary>
    private Chunk LastChange { get; set; }

    public void Set(ChunkStore store, string name, CopyRecord? record) => LastChange = store.Append(writer =>
    {
        writer.Write7BitEncodedInt64(LastChange.Offset);
        writer.Write7BitEncodedInt(LastChange.Length);
        writer.WriteRecord(name, record);
    });

    /// <summary>Returns the records of the files by their names.</summary>
    public Dictionary<string, CopyRecord> Read(ChunkStore store)
    {
        var records = store.ReadAll(Saved, static reader => reader.ReadRecord());
        var savedCount = records.Count;
        for (var change = LastChange; change.Length > 0;)
        {
            using var reader = new BinaryReader(new MemoryStream(store.Read(change), writable: false));
            change = new(reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt());
            records.Add(reader.ReadRecord());
        }

        records.Reverse(savedCount, records.Count - savedCount);
        var byName = new Dictionary<string, CopyRecord>(records.Count);
        foreach (var (name, record) in records)
        {
            if (record is null)
                byName.Remove(name);
            else
                byName[name] = record;
        }

        return byName;
    }

    /// <summary>Returns the records in the form of <see cref="Saved"/>.</summary>
    public byte[] Encode(ChunkStore store)
    {
        if (LastChange.Length == 0)
            return store.Read(Saved);
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var (name, record) in Read(store))
            writer.WriteRecord(name, record);
        return bytes.ToArray();
    }
}
