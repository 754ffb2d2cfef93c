using System.Buffers;
using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>Blocks with several users. Their memory, if it is from the pool, goes back after the last one.</summary>
/// <param name="blocks">The blocks.</param>
/// <param name="memory">The pool's array that holds their data.</param>
public sealed class SharedBlocks(IReadOnlyList<V1.Block> blocks, byte[]? memory = null)
{
    private int _users = 1;
    private ByteWindow? _window;
    private long _bytes;

    /// <summary>The blocks, as long as they are in use.</summary>
    public IReadOnlyList<V1.Block> Blocks => blocks;

    /// <summary>Counts the blocks in the window of their upload until the last user has released them.</summary>
    internal void CountIn(ByteWindow window) => (_window = window).Add(_bytes = blocks.Sum(static block => (long)block.Data.Length));

    /// <summary>Adds a user.</summary>
    internal void Retain() => Interlocked.Increment(ref _users);

    /// <summary>Ends the use by one.</summary>
    internal void Release()
    {
        if (Interlocked.Decrement(ref _users) != 0)
            return;
        if (memory is not null)
            ArrayPool<byte>.Shared.Return(memory);
        _window?.Release(_bytes);
    }
}
