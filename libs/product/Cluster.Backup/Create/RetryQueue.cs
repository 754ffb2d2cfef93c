using Ipld;

namespace Cluster.Backup;

/// <summary>The pins that get another attempt at the end of a run. They wait in a temporary file, because all pins may fail.</summary>
internal sealed class RetryQueue(string folder) : IDisposable
{
    private readonly ScratchFile _file = new(folder);
    private long _count;

    public void Add(IncompletePin pin)
    {
        Write(pin.Cid);
        Write(pin.Content.Root);
        _file.Append(BitConverter.GetBytes(pin.Content.IsRecursive));
        _count++;
    }

    /// <summary>Returns the pins in the order in which they were added.</summary>
    public IEnumerable<IncompletePin> ReadAll()
    {
        long offset = 0;
        for (long i = 0; i < _count; i++)
            yield return new(ReadCid(), new Dag(ReadCid(), BitConverter.ToBoolean(Read(sizeof(bool)))));

        Cid ReadCid() => Cid.FromBytes(Read(BitConverter.ToInt32(Read(sizeof(int)))));

        byte[] Read(int length)
        {
            var bytes = new byte[length];
            offset += _file.Read(bytes, offset);
            return bytes;
        }
    }

    public void Dispose() => _file.Dispose();

    private void Write(Cid cid)
    {
        _file.Append(BitConverter.GetBytes(cid.Bytes.Length));
        _file.Append(cid.Bytes);
    }
}
