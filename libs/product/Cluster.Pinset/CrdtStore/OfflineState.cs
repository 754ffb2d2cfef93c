using Cluster.Model;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using Cluster.Storage.Bulk;
using Crdt;
using Ipld;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// Operations on the state of a stopped peer in CRDT mode: the pinset together with its DAG. (<c>StateExport</c> exports it, because it needs only the
/// pinset.)
/// </summary>
public static class OfflineState
{
    /// <summary>
    /// Replaces the pinset by an exported one, with a new DAG of this peer. The whole input is read and validated before anything changes, and a crash
    /// leaves the old or the new state.
    /// </summary>
    /// <param name="store">The opened state.</param>
    /// <param name="input">Lines of an export.</param>
    /// <param name="options">Changes to every pin.</param>
    /// <param name="cancellationToken">Cancels the import; the state then stays unchanged.</param>
    /// <param name="replacing">Called when the input is complete and valid, before the state changes.</param>
    /// <returns>Number of pins in the state; of several entries with one CID the last one counts.</returns>
    /// <exception cref="FormatException">The input is not a list of pins; the message is v1.1.6's (Go's JSON).</exception>
    /// <exception cref="InvalidOperationException">Another import is active.</exception>
    public static Task<ulong> ImportAsync(
        PinStore store, Stream input, StateImportOptions options, CancellationToken cancellationToken, Action? replacing = null) =>
        BulkImport.RunAsync(store, input, options, WriteDag, replacing, cancellationToken);

    /// <summary>Removes the pinset and the DAG; after the next start the peer fetches them again. Durable on return.</summary>
    /// <exception cref="InvalidOperationException">An import is active.</exception>
    public static void Clean(PinStore store)
    {
        using var replacement = new CrdtReplacement(store);
        replacement.Finish();
    }

    /// <summary>Reads an export into a replacement.</summary>
    /// <exception cref="FormatException">The input is no list of pins.</exception>
    public static async Task ReadAsync(
        CrdtReplacement replacement, Stream input, StateImportOptions options, CancellationToken cancellationToken)
    {
        await foreach (var pin in StateImport.ReadAsync(input, options, cancellationToken))
            replacement.Add(pin);
    }

    private static void WriteDag(SortedCursor pins, byte keyPrefix, IRowWriter rows, CancellationToken cancellationToken)
    {
        var store = new FirstWriteStore((key, value) => rows.Put([keyPrefix, .. key], value));
        var output = new CrdtOutput();
        var writer = new DagNodeWriter(MerkleCrdt.Open(store), store, output);
        while (pins.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var key = CrdtPinEntry.FromCid(Cid.FromBytes(pins.Key));
            if (key.Length > CrdtPinEntry.MaxCidBytes)
                throw new FormatException($"{key}: the key is not that of a CID");
            writer.Put(key, CopiedMarks.Vouch(pins.Value.ToArray()));
            output.Changes.Clear();
        }

        writer.Flush();
        store.Complete();
    }
}
