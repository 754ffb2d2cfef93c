namespace Crdt;

/// <summary>Writes the state of a replica that another program has stored, so that <see cref="MerkleCrdt"/> continues as the same replica.</summary>
/// <remarks><see cref="FormatMigration"/> completes the store.</remarks>
public static class StoredReplica
{
    /// <summary>Adds a node. Whether it is merged is recorded separately.</summary>
    /// <exception cref="CrdtFormatException">The bytes are not those of the node.</exception>
    public static void PutBlock(ICrdtTransaction transaction, BlockId id, ReadOnlySpan<byte> bytes)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        if (BlockId.FromBlock(bytes) != id)
            throw new CrdtFormatException($"the bytes are not those of block {id}");
        transaction.Put(CrdtKeys.Block(id), bytes);
    }

    /// <summary>Records that a node is merged.</summary>
    public static void PutMerged(ICrdtTransaction transaction, BlockId id, Stamp stamp = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        transaction.Put(CrdtKeys.Processed(id), stamp.ToBytes());
    }

    /// <summary>Records a head.</summary>
    public static void PutHead(ICrdtTransaction transaction, BlockId id, ulong height)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        MerkleCrdt.PutHead(transaction, id, height);
    }

    /// <summary>
    /// Records that a merged node, which is a head or has a parent, links to a node that is not merged. Once for each such node; it is fetched later.
    /// </summary>
    public static void PutMissing(ICrdtTransaction transaction, BlockId missing, BlockId parent, ulong parentHeight)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        Span<byte> digest = stackalloc byte[BlockId.DigestLength];
        parent.WriteDigest(digest);
        transaction.Put(CrdtKeys.Root(parent), new PendingRoot { Height = parentHeight, HasParent = true }.Encode());
        transaction.Put(CrdtKeys.MissingBlock(missing), digest);
        transaction.Put(CrdtKeys.Dirty, []);
    }

    /// <summary>
    /// Records a key. The merged nodes must be recorded before; an addition by another node is left out, because it is recorded when that node is merged.
    /// </summary>
    /// <param name="transaction">The store.</param>
    /// <param name="key">The key with its leading slash.</param>
    /// <param name="value">Its value; null if it has none.</param>
    /// <param name="priority">Priority of the value.</param>
    /// <param name="additions">Nodes that have added the key and whose addition is not removed.</param>
    /// <param name="removals">Nodes whose addition was removed.</param>
    public static void PutKey(
        ICrdtTransaction transaction, string key, byte[]? value, ulong priority, IReadOnlyList<BlockId> additions, IEnumerable<BlockId> removals)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var record = new LegacyKeyRecord(
            value,
            value is null ? 0 : priority,
            [.. additions.Where(id => MerkleCrdt.IsMerged(transaction, id))],
            [.. removals.Where(id => !MerkleCrdt.IsMerged(transaction, id))]);
        if (record is not { Value: null, Additions: [], EarlyTombstones: [] })
            FormatMigration.Convert(transaction, CrdtKeys.KeyRecord(key), record, record.IsPlain && additions.Count == 1);
    }
}
