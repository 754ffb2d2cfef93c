using Ipld;

namespace Cluster.Backup;

/// <summary>The pins that get another attempt at the end of a run. They wait in a temporary file, because all pins may fail.</summary>
internal sealed class RetryQueue(string folder) : IDisposable
{
    private readonly BinaryWriter _writer = new(LocalFiles.CreateScratch(folder));
    private long _count;

    public void Add(IncompletePin pin)
    {
        Write(pin.Cid);
        Write(pin.Content.Root);
        _writer.Write(pin.Content.IsRecursive);
        _count++;
    }

    /// <summary>Returns the pins in the order in which they were added.</summary>
    public IEnumerable<IncompletePin> ReadAll()
    {
        _writer.BaseStream.Position = 0;
        using var reader = new BinaryReader(_writer.BaseStream, System.Text.Encoding.UTF8, leaveOpen: true);
        for (long i = 0; i < _count; i++)
            yield return new(Read(reader), new Dag(Read(reader), reader.ReadBoolean()));
    }

    public void Dispose() => _writer.Dispose();

    private static Cid Read(BinaryReader reader) => Cid.FromBytes(reader.ReadBytes(reader.ReadInt32()));

    private void Write(Cid cid)
    {
        _writer.Write(cid.Bytes.Length);
        _writer.Write(cid.Bytes);
    }
}
