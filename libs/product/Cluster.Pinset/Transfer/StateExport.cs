using System.Buffers;
using System.Collections.Immutable;
using Cluster.Model;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Pinset.Transfer;

/// <summary>
/// Writes the pinset as <c>state export</c> does: one JSON pin a line, a consistent snapshot, ordered by the bytes of the CID.
/// </summary>
public sealed class StateExport : IDisposable
{
    private readonly StateSnapshot _snapshot;
    private readonly PinCursor _cursor;
    private readonly SystemRecordCursor _records;
    private readonly ImmutableHashSet<string> _revokedHere;

    /// <summary>Begins at the present state.</summary>
    public StateExport(PinStore store)
    {
        _snapshot = store.CreateSnapshot();
        _cursor = _snapshot.List();
        _records = _snapshot.ListSystemRecords();
        _revokedHere = PendingRevocationRows.ReadIds(store.Database, _snapshot);
    }

    /// <summary>Pins written so far.</summary>
    public long Count { get; private set; }

    /// <summary>Writes lines until about so many bytes are written; false when nothing is left.</summary>
    public bool WriteSome(ArrayBufferWriter<byte> output, int aboutBytes)
    {
        var any = false;
        while (output.WrittenCount < aboutBytes && _cursor.MoveNext())
        {
            any = true;
            ExportLine.Write(output, _cursor.Current);
            Count++;
        }

        // System records come last: they are entries of the state, but do not count as pins.
        while (output.WrittenCount < aboutBytes && _records.MoveNext())
        {
            any = true;
            ApiJsonWriter.Write(output, PendingRevocationRows.Apply(_revokedHere, PinRecord.Read(_records.Record)));
            output.Write("\n"u8);
        }

        return any;
    }

    /// <summary>Writes everything to a stream.</summary>
    public static async Task RunAsync(PinStore store, Stream output, CancellationToken cancellationToken)
    {
        using var export = new StateExport(store);
        var buffer = new ArrayBufferWriter<byte>(128 << 10);
        while (export.WriteSome(buffer, 64 << 10))
        {
            await output.WriteAsync(buffer.WrittenMemory, cancellationToken);
            buffer.ResetWrittenCount();
        }

        await output.FlushAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _cursor.Dispose();
        _records.Dispose();
        _snapshot.Dispose();
    }
}
