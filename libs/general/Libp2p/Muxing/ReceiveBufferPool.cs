using System.Buffers;
using System.Collections.Concurrent;

namespace Libp2p.Muxing;

/// <summary>
/// Pool of equal blocks for received data that is not read yet. .NET's array pool keeps too few arrays of one size for a window of
/// many megabytes and would allocate new ones.
/// </summary>
internal sealed class ReceiveBufferPool : MemoryPool<byte>
{
    public const int BlockSize = 16 * 1024;

    // What is kept at most, 64 MiB; beyond that blocks are left to the collector.
    private const int MaxKept = 4096;

    private readonly ConcurrentQueue<Block> _free = new();
    private int _kept;

    public static new ReceiveBufferPool Shared { get; } = new();

    public override int MaxBufferSize => BlockSize;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockSize);
        if (!_free.TryDequeue(out var block)) return new Block(this);
        Interlocked.Decrement(ref _kept);
        return block.MarkRented();
    }

    private void Return(Block block)
    {
        if (Interlocked.Increment(ref _kept) > MaxKept) Interlocked.Decrement(ref _kept);
        else _free.Enqueue(block);
    }

    protected override void Dispose(bool disposing)
    {
    }

    private sealed class Block(ReceiveBufferPool pool) : IMemoryOwner<byte>
    {
        private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(BlockSize);
        private int _lent = 1;

        public Memory<byte> Memory => _bytes;

        public Block MarkRented()
        {
            _lent = 1;
            return this;
        }

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _lent, 0) == 1) pool.Return(this);
        }
    }
}
