using System.Buffers.Binary;

namespace Crdt;

/// <summary>The stored blocks of a replica.</summary>
/// <param name="Bytes">Their size.</param>
/// <param name="IsComplete">Whether every merged node has its block, as replicas without the state merge need it.</param>
public readonly record struct BlockHistory(long Bytes, bool IsComplete)
{
    private const int MaxDeletionsPerCall = 4096;

    public static BlockHistory Read(ICrdtTransaction store) => store.TryGet(CrdtKeys.History, out var row)
        ? new(BinaryPrimitives.ReadInt64LittleEndian(row), row[sizeof(long)] != 0)
        : new(0, IsComplete: true);

    internal static void Add(ICrdtTransaction transaction, BlockId id, ulong height, ReadOnlySpan<byte> block)
    {
        transaction.Put(CrdtKeys.Block(id), block);
        Index(transaction, id, height, block.Length);
        var history = Read(transaction);
        (history with { Bytes = history.Bytes + block.Length }).Write(transaction);
    }

    internal static void Index(ICrdtTransaction transaction, BlockId id, ulong height, int bytes)
    {
        Span<byte> size = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(size, bytes);
        transaction.Put(CrdtKeys.BlockByHeight(height, id), size);
    }

    /// <inheritdoc cref="MerkleCrdt.Trim"/>
    internal static long Trim(
        ICrdtTransaction transaction, long maxBytes, ref ulong minHeight, ulong belowHeight, Func<BlockId, bool> isNeeded)
    {
        var (bytes, deleted, count) = (Read(transaction).Bytes, 0L, 0);
        var hasKept = false;
        foreach (var (row, size) in transaction.Scan(CrdtKeys.BlocksByHeight.ToArray(), CrdtKeys.BlockByHeight(minHeight, default)))
        {
            var height = BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(1));
            minHeight = hasKept ? minHeight : height;
            if (bytes - deleted <= maxBytes || height >= belowHeight || count == MaxDeletionsPerCall)
                break;
            var id = BlockId.FromDigest(row.AsSpan(1 + sizeof(ulong)));
            if (isNeeded(id))
            {
                hasKept = true;
                continue;
            }

            if (SeenSet.GetRef(transaction, id).Stamp.IsDefined)
                transaction.Delete(CrdtKeys.Processed(id));
            transaction.Delete(CrdtKeys.Block(id));
            transaction.Delete(row);
            deleted += BinaryPrimitives.ReadInt32LittleEndian(size);
            count++;
        }

        if (count > 0)
            new BlockHistory(bytes - deleted, IsComplete: false).Write(transaction);
        return deleted;
    }

    internal void Write(ICrdtTransaction transaction)
    {
        Span<byte> row = stackalloc byte[sizeof(long) + 1];
        BinaryPrimitives.WriteInt64LittleEndian(row, Bytes);
        row[sizeof(long)] = IsComplete ? (byte)1 : (byte)0;
        transaction.Put(CrdtKeys.History, row);
    }
}
