using Cluster.Storage;
using Ipld;

namespace Cluster.Connector.Blocks;

/// <summary>
/// The rows of all blocks that this peer has hashed. Everything in it can be read again from the store, so a table that is lost, full or
/// damaged only has no rows, and no method fails for that. The database is opened at the first use. Thread-safe.
/// </summary>
/// <param name="folder">The folder of the database; null for a table that keeps nothing.</param>
/// <param name="timeProvider">Dates the hashes.</param>
/// <param name="logger">Logs failures.</param>
public sealed partial class BlockTable(string? folder, TimeProvider timeProvider, ILogger logger) : IDisposable
{
    /// <summary>The name of the folder in the configuration directory.</summary>
    public const string FolderName = "block-table";

    private const int MaxRecentDamage = 10_000;
    private const int KeysPerPage = 1024;

    private readonly Lock _lock = new();

    /// <summary>When blocks were found damaged, so that a read which has begun earlier does not mark them as whole.</summary>
    private readonly Dictionary<Multihash, long> _recentDamage = [];

    /// <summary>Grows whenever all rows or their dates are dropped. Whatever was concluded from the earlier rows may be wrong.</summary>
    public long Generation { get; private set; }

    /// <summary>Returns the facts of a block; null if it has no row.</summary>
    public BlockFacts? Find(Cid cid) => FindRow(cid)?.Facts;

    /// <summary>Removes the rows of blocks whose files were deleted, under every codec.</summary>
    public void Forget(IEnumerable<Multihash> deleted)
    {
        foreach (var chunk in deleted.Chunk(256))
        {
            TryWrite(
                (database, batch) =>
                {
                    foreach (var (key, _) in chunk.SelectMany(hash => ListRows(database, hash)))
                        batch.Delete(key);
                },
                creates: false);
        }
    }

    /// <summary>Lists the block of each row. Other calls go on meanwhile, and their changes may or may not show.</summary>
    public IEnumerable<Multihash> ListBlocks(CancellationToken cancellationToken)
    {
        for (byte[] start = [BlockRow.Tag]; Read(database => ListKeys(database, start)) is [.., var last] keys; start = [.. last, 0])
        {
            cancellationToken.ThrowIfCancellationRequested();
            foreach (var key in keys)
            {
                if (BlockRow.FindHash(key) is { } hash)
                    yield return hash;
            }
        }
    }

    /// <summary>Rewrites the files of the table, so that nothing is left of the forgotten rows. That takes as long as copying it.</summary>
    public void Purge() => Compact(static database => database.Compact());

    /// <summary>Runs a compaction without the lock, so that other calls go on meanwhile.</summary>
    internal void Compact(Action<Database> compact)
    {
        try
        {
            if (Read(static database => database) is { } database)
                compact(database);
        }
        catch (ObjectDisposedException)
        {
            // The whole table has just been discarded.
        }
    }

    internal BlockRow? FindRow(Cid cid) => Read(database => ReadRow(database, BlockRow.GetKey(cid)));

    /// <summary>
    /// Returns whether all children of a node are known to have no links. The node's row keeps a yes, because nearly all blocks are such
    /// children, and a walk then needs none of their rows.
    /// </summary>
    internal bool HasOnlyLeaves(Cid node, BlockRow row)
    {
        if (row.HasOnlyLeaves)
            return true;
        var generation = Generation;
        var encoded = row.Facts.Links.Where(static link => link.Codec != Multicodec.Raw);
        if (!encoded.All(link => Find(link) is { Links.Count: 0 }))
            return false;
        if (encoded.Any())
            TryUpdate(node, generation, static stored => stored with { HasOnlyLeaves = true });
        return true;
    }

    /// <summary>Stores the facts of verified bytes, and perhaps their hash. A row that contradicts them discards the table.</summary>
    /// <param name="cid">The block.</param>
    /// <param name="facts">What its bytes say.</param>
    /// <param name="generation">The generation from which the times of the mark are.</param>
    /// <param name="mark">Its hash.</param>
    internal bool TryPut(Cid cid, BlockFacts facts, long generation = -1, HashMark? mark = null) =>
        TryPut([(cid, facts, mark)], generation);

    /// <summary>Does the same for several blocks in one write. It stores either all or none.</summary>
    internal bool TryPut(List<(Cid Cid, BlockFacts Facts, HashMark? Mark)> blocks, long generation)
    {
        lock (_lock)
        {
            Open(creates: true);
            return !blocks.Exists(IsOutdated) && TryWrite((database, batch) =>
            {
                foreach (var (cid, facts, mark) in blocks)
                {
                    var key = BlockRow.GetKey(cid);
                    var row = ReadRow(database, key) ?? new(facts);
                    if (!row.Facts.IsSameAs(facts))
                        throw new StorageException(StorageErrorKind.Corruption, $"the row of block {cid} does not match its bytes");
                    batch.Put(key, (row with { Own = mark?.After(row.Own) ?? row.Own }).Encode(key));
                }
            });
        }

        bool IsOutdated((Cid Cid, BlockFacts Facts, HashMark? Mark) block) => block.Mark is { } mark
            && (generation != Generation || _recentDamage.GetValueOrDefault(block.Cid.Multihash) > mark.HashedAt);
    }

    /// <summary>Changes the marks of a row. Returns false if it has no row, or cannot be written.</summary>
    internal bool TryUpdate(Cid cid, long generation, Func<BlockRow, BlockRow> change)
    {
        lock (_lock)
        {
            var key = BlockRow.GetKey(cid);
            return generation == Generation && FindRow(cid) is { } row && TryWrite((_, batch) => batch.Put(key, change(row).Encode(key)));
        }
    }

    /// <summary>Ends the hashes of a block that is missing or corrupt, and those of all subtrees that may contain it.</summary>
    /// <param name="hash">The block.</param>
    /// <param name="isOfCopy">Whether it belongs to a whole pin. A block of an unfinished fetch is just not there yet.</param>
    internal void NoteDamage(Multihash hash, bool isOfCopy)
    {
        lock (_lock)
        {
            var now = ReadClock();
            if (_recentDamage.Count == MaxRecentDamage)
                _recentDamage.Clear();
            _recentDamage[hash] = now;
            var rows = Read(database => ListRows(database, hash));
            if (rows?.Exists(static each => each.Row.Own is not null) == false && (rows.Count > 0 || !isOfCopy))
                return;

            // The rows do not say which nodes link to a block. Without this note, a later check would take the block for whole.
            _history = History with { TreesSince = now };
            if (rows is null || !TryWrite(ClearMarks, Durability.Synced))
                Discard("it could not note a damaged block");

            void ClearMarks(Database database, WriteBatch batch)
            {
                foreach (var (key, row) in rows)
                    batch.Put(key, new BlockRow(row.Facts).Encode(key));
            }
        }
    }

    private static BlockRow? ReadRow(Database database, byte[] key)
    {
        using var value = database.Get(key);
        return value.Found ? DecodeRow(key, value.Span) : null;
    }

    private static BlockRow DecodeRow(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => BlockRow.TryDecode(key, value)
        ?? throw new StorageException(StorageErrorKind.Corruption, "a row is damaged, or was written by another version");

    private static List<byte[]> ListKeys(Database database, byte[] start)
    {
        List<byte[]> keys = [];
        using var cursor = database.CreateCursor(CursorRange.FromRange(start, [BlockRow.Tag + 1]));
        while (keys.Count < KeysPerPage && cursor.MoveNext())
            keys.Add(cursor.Key.ToArray());
        return keys;
    }

    private static List<(byte[] Key, BlockRow Row)> ListRows(Database database, Multihash hash)
    {
        List<(byte[], BlockRow)> rows = [];
        using var cursor = database.CreateCursor(CursorRange.Prefix(BlockRow.GetPrefix(hash)));
        while (cursor.MoveNext())
            rows.Add((cursor.Key.ToArray(), DecodeRow(cursor.Key, cursor.Value)));
        return rows;
    }
}
