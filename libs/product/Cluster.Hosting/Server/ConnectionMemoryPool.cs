using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Hosting.Server;

/// <summary>
/// Memory for the connections of Kestrel. A connection receives one block at a time, and Kestrel's own have 4 KiB: an upload spends more time on these
/// calls than on its hashes. Idle connections of the HTTP APIs hold no block. Thread-safe.
/// </summary>
public sealed class ConnectionMemoryPool : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    private const int BlockSize = 32 * 1024;

    /// <summary>The pool of all servers of this process.</summary>
    public static new ConnectionMemoryPool Shared { get; } = new();

    // 8 MiB; more is left to the garbage collector.
    private const int MaxKeptBlocks = 256;

    // The block that was returned last is used first, while it is in the processor's caches.
    private readonly Stack<byte[]> _free = new();
    private readonly Lock _lock = new();

    private ConnectionMemoryPool()
    {
    }

    /// <inheritdoc/>
    public override int MaxBufferSize => BlockSize;

    /// <inheritdoc/>
    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockSize);
        byte[]? block;
        lock (_lock) _free.TryPop(out block);
        return new Lease(this, block ?? GC.AllocateUninitializedArray<byte>(BlockSize, pinned: true));
    }

    /// <summary>Returns this pool for all servers: it has no state of its own but free blocks.</summary>
    MemoryPool<byte> IMemoryPoolFactory<byte>.Create(MemoryPoolOptions? options) => this;

    /// <summary>Leaves the free blocks to the garbage collector.</summary>
    internal void Trim()
    {
        lock (_lock) _free.Clear();
    }

    // Servers dispose the pool that they got, and others go on using it.
    protected override void Dispose(bool disposing)
    {
    }

    private void Return(byte[] block)
    {
        lock (_lock)
            if (_free.Count < MaxKeptBlocks) _free.Push(block);
    }

    private sealed class Lease(ConnectionMemoryPool pool, byte[] block) : IMemoryOwner<byte>
    {
        private byte[]? _block = block;

        public Memory<byte> Memory => _block ?? throw new ObjectDisposedException(nameof(Lease));

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _block, null) is { } returned) pool.Return(returned);
        }
    }
}
