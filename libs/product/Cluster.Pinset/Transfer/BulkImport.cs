using Cluster.Model;
using Cluster.Storage;
using Cluster.Storage.Bulk;

namespace Cluster.Pinset.Transfer;

/// <summary>The import of a stopped peer. It sorts the pins by CID, and then writes each table of the database once.</summary>
internal static class BulkImport
{
    /// <summary>Writes the rows that the pinset follows from, in any order.</summary>
    internal delegate void DagWriter(SortedCursor pins, byte keyPrefix, IRowWriter rows, CancellationToken cancellationToken);

    /// <summary>Replaces the pinset and returns the number of pins.</summary>
    internal static async Task<ulong> RunAsync(
        PinStore store, Stream input, StateImportOptions options, DagWriter? dag, Action? replacing, CancellationToken cancellationToken)
    {
        using var replacement = store.BeginReplacement();
        using (var load = new BulkLoad(store.Database))
        {
            using var pins = load.CreateSorter();
            await foreach (var pin in StateImport.ReadAsync(input, options, cancellationToken))
                pins.Put(pin.Cid.Bytes, PinProtobuf.ToBytes(pin));
            await replacement.LoadAsync(load, pins.CreateCursor(), dag is null ? null : WriteDag, cancellationToken);

            void WriteDag()
            {
                using var rows = load.CreateSorter();
                dag(pins.CreateCursor(), replacement.DagKeyPrefix, rows, cancellationToken);
                load.Write(rows, cancellationToken);
            }
        }

        replacing?.Invoke();
        replacement.Finish();
        return replacement.Count;
    }
}
