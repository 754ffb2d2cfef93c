using System.Buffers;
using Cluster.Hosting.Workers;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>A block on its way to several destinations. Its memory is returned when the last one has released it.</summary>
internal sealed class SharedBlock(Cid cid, ReadOnlyMemory<byte> data, IMemoryOwner<byte>? memory)
{
    private int _users = 1;
    private ByteWindow? _window;

    public Cid Cid => cid;

    public ReadOnlyMemory<byte> Data => data;

    /// <summary>Counts the block in the window of its upload until its memory is returned. Call it before the block is shared.</summary>
    public void CountIn(ByteWindow window) => (_window = window).Add(data.Length);

    /// <summary>Adds a user, who must call <see cref="Release"/> too.</summary>
    public void Retain() => Interlocked.Increment(ref _users);

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) != 0) return;
        memory?.Dispose();
        _window?.Release(data.Length);
    }
}
