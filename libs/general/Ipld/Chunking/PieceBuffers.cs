using System.Buffers;

namespace Ipld;

/// <summary>
/// Buffers for pieces of the default size. The one that was returned last is used first, while it is still in the processor's caches. The shared pool would
/// hold twice the size, and release and fault in its pages again and again. Thread-safe.
/// </summary>
internal static class PieceBuffers
{
    private const int Size = LeafFrame.MaxHead + Chunker.DefaultChunkSize + LeafFrame.MaxTail;

    // 8 MiB.
    private const int MaxKept = 32;

    private static readonly Lock Gate = new();
    private static readonly Stack<byte[]> Free = new(MaxKept);

    public static byte[] Rent(int size)
    {
        if (size != Size)
        {
            return ArrayPool<byte>.Shared.Rent(size);
        }

        lock (Gate)
        {
            if (Free.TryPop(out var buffer))
            {
                return buffer;
            }
        }

        return GC.AllocateUninitializedArray<byte>(Size);
    }

    public static void Return(byte[] buffer)
    {
        if (buffer.Length != Size)
        {
            ArrayPool<byte>.Shared.Return(buffer);
            return;
        }

        lock (Gate)
        {
            if (Free.Count < MaxKept)
            {
                Free.Push(buffer);
            }
        }
    }
}
