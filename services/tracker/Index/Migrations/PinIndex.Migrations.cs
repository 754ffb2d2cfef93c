using Cluster.Contracts;
using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    private const int CopiesPerCommit = 4096;

    // The rows come first, because the other steps read them in the present layout.
    private static DatabaseMigration[] Migrations =>
    [
        new(Version: 3, RowMigration.Run),
        new(Version: 2, IndexUpdates),
        new(Version: 2, DropRemoteRows),
        new(Version: 3, IndexCopies),
        new(Version: 3, DropStalePieces),
    ];

    /// <summary>Notes the versions that unfinished updates need, which version 1 of the format lacks.</summary>
    private static void IndexUpdates(Database database)
    {
        var index = new PinIndex(database);
        using var batch = index._batch;
        using var reader = index.Read([TrackedPinState.PinQueued, TrackedPinState.PinError, TrackedPinState.Remote]);
        while (reader.MoveNext())
        {
            if (reader.Current is not { PinUpdate: { } source } pin)
                continue;
            index.Replace(pin, pin with { NeededVersions = [source] });
            index.Commit();
        }
    }

    /// <summary>Drops the rows that version 1 of the format has for all pins of other peers.</summary>
    private static void DropRemoteRows(Database database)
    {
        var index = new PinIndex(database);
        using var batch = index._batch;
        using var reader = index.Read([TrackedPinState.Remote]);
        while (reader.MoveNext())
        {
            if (reader.Current is not { NeededVersions: [] } pin)
                continue;
            index.Omissions = new Omissions(HasAny: true, pin.MayBePinned ? 0 : index.Omissions.UncheckedFrom);
            index.Replace(pin, null);
            if (index._pending.Count == CopiesPerCommit)
                index.Commit();
        }

        index.Commit();
    }

    /// <summary>Builds the scrub queues of an index that was written without them.</summary>
    private static void IndexCopies(Database database)
    {
        var index = new PinIndex(database);
        using var batch = index._batch;
        if (index._hasCopyTotals)
            return;
        using var reader = index.Read([TrackedPinState.Pinned, TrackedPinState.Retained]);
        for (var count = 1; reader.MoveNext(); count++)
        {
            var pin = reader.Current;
            index.ReplaceCopy(new byte[IndexKeys.Length(pin.Cid)], null, pin);
            if (count % CopiesPerCommit != 0)
                continue;
            database.Write(batch, Durability.Buffered);
            batch.Clear();
        }

        index.WriteCopyTotals();
        database.Write(batch, Durability.Buffered);
    }

    /// <summary>Removes the keys of pieces whose rows were changed by a release that did not know these keys.</summary>
    private static void DropStalePieces(Database database)
    {
        var index = new PinIndex(database);
        using var batch = index._batch;
        using var cursor = database.CreateCursor(CursorRange.Prefix(IndexKeys.Pieces));
        while (cursor.MoveNext())
        {
            var pin = index._pieces.GetValueOrDefault(Cid.FromBytes(cursor.Key[IndexKeys.Pieces.Length..]));
            if (pin is null || !PieceStatus.IsPiece(pin.Details.Span))
                batch.Delete(cursor.Key);
        }

        database.Write(batch, Durability.Buffered);
    }
}
