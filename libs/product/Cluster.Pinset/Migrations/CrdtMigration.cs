using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.CrdtStore;

/// <summary>Runs the <see cref="FormatMigration"/> of a CRDT store in bounded writes.</summary>
internal static class CrdtMigration
{
    private const int BytesPerWrite = 1 << 20;

    /// <exception cref="StorageException">The store is damaged, or cannot be written.</exception>
    internal static void Run(Database database, byte prefix)
    {
        using var batch = new WriteBatch();
        var set = new CrdtTransaction(database, batch, prefix);
        if (database.IsReadOnly || !FormatMigration.IsDue(set))
            return;
        try
        {
            FormatMigration.Run(set, () =>
            {
                if (batch.SizeInBytes < BytesPerWrite)
                    return;
                database.Write(batch, Durability.Buffered);
                batch.Clear();
                set.Written();
            });
        }
        catch (CrdtFormatException e)
        {
            throw new StorageException(StorageErrorKind.Corruption, $"the CRDT store in {database.Path} is damaged: {e.Message}", e);
        }

        database.Write(batch, Durability.Synced);
    }
}
