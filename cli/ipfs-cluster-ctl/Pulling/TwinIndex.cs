using System.Buffers.Binary;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>A local file that has the CID of a file to write.</summary>
/// <param name="Path">Its path below the root.</param>
/// <param name="Record">Its record.</param>
/// <param name="Removal">Its entry if it is to be removed, so that it can be moved; otherwise null.</param>
internal sealed record Twin(string Path, CopyRecord Record, CopyEntry? Removal);

/// <summary>Finds a <see cref="Twin"/> for each file to write. Only eight bytes of each CID and a place are in memory.</summary>
internal sealed class TwinIndex(ChunkStore store, EntryCodec codec)
{
    private readonly Dictionary<ulong, Chunk> _twins = [];

    /// <summary>Whether no file has a twin.</summary>
    public bool IsEmpty { get; private set; } = true;

    /// <summary>Searches all records for the CIDs of some files.</summary>
    public void Search(IEnumerable<CopyEntry> files, CopyState state)
    {
        if (!state.HasSavedRecords)
            return;
        foreach (var file in files)
            _twins[GetKey(file.Remote!.Cid)] = default;
        foreach (var (directory, name, record) in _twins.Count > 0 ? state.ListRecords() : [])
        {
            if (record.Cid.IsDefined && _twins.ContainsKey(GetKey(record.Cid)))
                Set(new(directory.Length == 0 ? name : $"{directory}/{name}", record, Removal: null));
        }
    }

    /// <summary>Takes a file that is to be removed as the twin of its CID, if that is wanted and has no such twin yet.</summary>
    public bool TryHold(CopyEntry removal)
    {
        if (removal.Record is not { Cid.IsDefined: true } record || record.Stamp != removal.Local
            || Find(record.Cid) is not { Removal: null })
        {
            return false;
        }

        Set(new(removal.Path, record, removal));
        return true;
    }

    public Twin? Find(Cid cid) =>
        _twins.TryGetValue(GetKey(cid), out var chunk) && store.ReadAll(chunk, Read) is [var twin] && twin.Record.Cid == cid ? twin : null;

    public void Set(Twin twin)
    {
        IsEmpty = false;
        _twins[GetKey(twin.Record.Cid)] = store.Append(writer =>
        {
            writer.WriteRecord(twin.Path, twin.Record);
            writer.Write(twin.Removal is not null);
            if (twin.Removal is { } removal)
                codec.Write(writer, removal);
        });
    }

    public void Remove(Cid cid) => _twins.Remove(GetKey(cid));

    /// <summary>A CID ends in its hash. If two have the same key, one of them is fetched.</summary>
    private static ulong GetKey(Cid cid) =>
        cid.Bytes.Length < sizeof(ulong) ? 0 : BinaryPrimitives.ReadUInt64BigEndian(cid.Bytes[^sizeof(ulong)..]);

    private Twin Read(BinaryReader reader)
    {
        var (path, record) = reader.ReadRecord();
        return new(path, record!, reader.ReadBoolean() ? codec.Read(reader) : null);
    }
}
