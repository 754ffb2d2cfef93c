using System.Text;

namespace Crdt;

/// <summary>
/// Converts a store of format 1, so that no key depends on a block. It reads keys once and blocks at most twice, in their order, and leaves
/// most keys as they are. The owner may commit at each checkpoint; after a crash the migration runs again.
/// </summary>
public static class FormatMigration
{
    public static bool IsDue(ICrdtTransaction store) =>
        !store.TryGet(CrdtKeys.History, out _) && store.Scan(CrdtKeys.Marks.ToArray()).Any();

    /// <exception cref="CrdtFormatException">A key or a block is damaged.</exception>
    public static void Run(ICrdtTransaction transaction, Action checkpoint)
    {
        var bytes = IndexBlocks(transaction, checkpoint);

        // An older replica has merged stamped nodes if it ran beside a newer one.
        var hasStamps = transaction.Scan(CrdtKeys.Writers.ToArray()).Any();
        foreach (var (row, value) in transaction.Scan(CrdtKeys.KeyRecords.ToArray()))
        {
            if (value[0] != LegacyKeyRecord.Format)
                continue;
            var legacy = LegacyKeyRecord.Parse(value);
            if (legacy.IsPlain && !(hasStamps && SeenSet.GetRef(transaction, legacy.Additions[0]).Stamp.IsDefined))
                continue;
            Convert(transaction, row, legacy, legacy.IsPlain);
            checkpoint();
        }

        ReadAdditions(transaction, checkpoint);
        new BlockHistory(bytes, IsComplete: true).Write(transaction);
    }

    /// <summary>Writes a record. Unless it is plain, its additions are queued by node, because a block may hold thousands.</summary>
    internal static void Convert(ICrdtTransaction transaction, byte[] row, LegacyKeyRecord legacy, bool isPlain)
    {
        var record = new KeyRecord(transaction, row) { Value = legacy.Value, Priority = legacy.Priority };
        foreach (var id in legacy.EarlyTombstones)
            record.Add(new(new NodeRef(id)));
        foreach (var id in legacy.Additions)
        {
            if (isPlain)
                record.Add(new(SeenSet.GetRef(transaction, id), legacy.Priority, legacy.Value));
            else
                transaction.Put(CrdtKeys.UnreadAddition(id, row), []);
        }

        record.Save();
    }

    private static long IndexBlocks(ICrdtTransaction transaction, Action checkpoint)
    {
        var roots = transaction.Scan(CrdtKeys.Missing.ToArray())
            .ToDictionary(static row => CrdtKeys.Id(row.Key), static row => BlockId.FromDigest(row.Value.AsSpan(0, BlockId.DigestLength)));
        var bytes = 0L;
        foreach (var (row, block) in transaction.Scan(CrdtKeys.Blocks.ToArray()))
        {
            var id = CrdtKeys.Id(row);
            if (!transaction.TryGet(CrdtKeys.Processed(id), out _))
                continue;
            var header = NodeHeader.Parse(block);
            BlockHistory.Index(transaction, id, header.Height, block.Length);
            bytes += block.Length;
            if (header.Stamp.IsDefined)
            {
                transaction.Put(CrdtKeys.Processed(id), header.Stamp.ToBytes());
                transaction.Put(CrdtKeys.UnsortedStamp(header.Stamp), []);
            }

            foreach (var link in header.Links.Where(link => roots.ContainsKey(link.Id)))
                new MissingLink(link, new(id, header.Stamp)).Write(transaction, roots[link.Id]);
            checkpoint();
        }

        // In the order of the blocks, a writer's ranges would have millions of gaps on the way.
        foreach (var (row, _) in transaction.Scan(CrdtKeys.UnsortedStamps.ToArray()))
        {
            var stamp = Stamp.FromBytes(row.AsSpan(1));
            SeenSet.AddRanges(transaction, CrdtKeys.Writer(stamp.Writer), (stamp.Counter, stamp.Counter));
            transaction.Delete(row);
            checkpoint();
        }

        return bytes;
    }

    private static void ReadAdditions(ICrdtTransaction transaction, Action checkpoint)
    {
        BlockId? current = null;
        Dictionary<string, KeyEntry> additions = [];
        foreach (var (row, _) in transaction.Scan(CrdtKeys.UnreadAdditions.ToArray()))
        {
            var id = BlockId.FromDigest(row.AsSpan(1, BlockId.DigestLength));
            if (id != current)
            {
                current = id;
                additions = ReadBlock(transaction, id);
            }

            var key = Encoding.UTF8.GetString(row.AsSpan(2 + BlockId.DigestLength));
            var record = KeyRecord.Load(transaction, key);
            record.Add(additions.GetValueOrDefault(key) ?? throw new CrdtFormatException($"the block {id} does not add {key}"));
            record.Save();
            transaction.Delete(row);
            checkpoint();
        }
    }

    private static Dictionary<string, KeyEntry> ReadBlock(ICrdtTransaction store, BlockId id)
    {
        if (!store.TryGet(CrdtKeys.Block(id), out var block))
            throw new CrdtFormatException($"the merged block {id} is not in the store");
        var delta = DagNode.Parse(block).Delta;
        var empty = new KeyEntry(new(id, delta.Stamp), delta.Priority);
        Dictionary<string, KeyEntry> additions = [];
        foreach (var (key, value) in delta.Elements)
            additions[key] = additions.GetValueOrDefault(key, empty).Append(value.ToArray());
        return additions;
    }
}
