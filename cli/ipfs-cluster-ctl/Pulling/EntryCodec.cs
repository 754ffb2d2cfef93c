namespace Cluster.Ctl.Pulling;

/// <summary>
/// Encodes the entries of a plan for one run. A file or link is encoded whole, and comes back as a new object. An entry that is a directory
/// on either side stays in memory, because the steps change it, and so do the blocks that lead to a file.
/// </summary>
internal sealed class EntryCodec
{
    private readonly List<object> _kept = [];
    private readonly Dictionary<object, int> _numbers = [];

    public void Write(BinaryWriter writer, CopyEntry entry)
    {
        writer.Write(entry.IsDirectory);
        WriteReference(writer, entry.IsDirectory ? entry : entry.Parent);
        if (entry.IsDirectory)
            return;
        writer.WriteRecord(entry.Name, entry.Record);
        writer.Write(entry.Remote is not null);
        if (entry.Remote is { } remote)
        {
            WriteReference(writer, remote.Parent);
            writer.WriteNode(remote);
        }

        writer.Write(entry.Local is not null);
        if (entry.Local is { } local)
            writer.WriteStamp(local);
        writer.WriteOptionalDigest(entry.Digest);
    }

    public CopyEntry Read(BinaryReader reader)
    {
        var isDirectory = reader.ReadBoolean();
        var directory = ReadReference<CopyEntry>(reader)!;
        if (isDirectory)
            return directory;
        var (name, record) = reader.ReadRecord();
        var remote = reader.ReadBoolean() ? reader.ReadNode(ReadReference<NodeRoute>(reader)) : null;
        return new(directory, name, remote, reader.ReadBoolean() ? reader.ReadStamp() : null)
        {
            Record = record,
            Digest = reader.ReadOptionalDigest(),
        };
    }

    private void WriteReference(BinaryWriter writer, object? target)
    {
        if (target is not null && _numbers.TryAdd(target, _kept.Count + 1))
            _kept.Add(target);
        writer.Write7BitEncodedInt(target is null ? 0 : _numbers[target]);
    }

    private T? ReadReference<T>(BinaryReader reader)
        where T : class => reader.Read7BitEncodedInt() is > 0 and var number ? (T)_kept[number - 1] : null;
}
