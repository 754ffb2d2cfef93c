using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage.Bulk;

namespace Cluster.Pinset;

public sealed partial class PinReplacement
{
    /// <summary>Fills the empty replacement through a bulk load.</summary>
    /// <param name="load">The load.</param>
    /// <param name="pins">CID → <see cref="PinProtobuf"/>.</param>
    /// <param name="writeDag">Writes the tables under <see cref="DagKeyPrefix"/>, at the same time.</param>
    /// <param name="cancellationToken">Cancels the load.</param>
    internal async Task LoadAsync(BulkLoad load, SortedCursor pins, Action? writeDag, CancellationToken cancellationToken)
    {
        using var deferred = load.CreateSorter();
        await Task.WhenAll(
            Task.Run(() => WriteTables(load, pins, deferred, cancellationToken), cancellationToken),
            writeDag is null ? Task.CompletedTask : Task.Run(writeDag, cancellationToken));
        load.Commit((byte)(StateKeys.Generation0 + _after.Generation), DagKeyPrefix);
        for (var rest = deferred.CreateCursor(); rest.MoveNext();)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Add(ParsePin(rest.Value));
        }
    }

    private static Pin ParsePin(ReadOnlySpan<byte> bytes) =>
        PinProtobuf.TryParse(bytes, out var pin, out var error) ? pin! : throw new FormatException(error);

    private void WriteTables(BulkLoad load, SortedCursor pins, RowSorter deferred, CancellationToken cancellationToken)
    {
        using var rows = load.CreateWriter();
        using var log = load.CreateWriter();
        using var indexes = load.CreateSorter();
        while (pins.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var pin = ParsePin(pins.Value);

            // The loaders of system records read the database and write batches.
            if (SystemRecordKinds.IsRecord(pins.Key) || RequestedContent.IsMarked(pin))
                deferred.Put(pins.Key, pins.Value);
            else
                WriteRows(pin, rows, log, indexes);
        }

        rows.Complete();
        log.Complete();
        load.Write(indexes, cancellationToken);
    }
}
