using System.Buffers;
using Cluster.Model;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.Transfer;

/// <summary>An export of what is readable of a damaged pinset. It may lack pins, and have removed ones.</summary>
public static class StateSalvage
{
    /// <summary>Writes the export; returns the number of its entries and the errors that it went around.</summary>
    public static (int Count, IReadOnlyCollection<string> Errors) Run(string folder, Stream output, CancellationToken cancellationToken)
    {
        // Both generations, because the row that names the present one may be lost. The other one is empty unless an import was killed.
        var prefixes = SystemRecordKinds.All.Select(static kind => kind.Rows).Prepend(StateKeys.Pins)
            .SelectMany(static rows => (byte[][])[[StateKeys.Generation0, rows], [StateKeys.Generation0 + 1, rows]])
            .ToArray();
        var written = new HashSet<Cid>();
        var line = new ArrayBufferWriter<byte>();
        var errors = Database.Salvage(folder, new DatabaseOptions { Format = PinStore.Format }, prefixes, (key, value) =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            var pin = PinRecord.Read(key[1] == StateKeys.Pins ? value[sizeof(ulong)..] : value);
            if (!written.Add(pin.Cid))
                return;
            line.ResetWrittenCount();
            ApiJsonWriter.Write(line, pin);
            line.Write("\n"u8);
            output.Write(line.WrittenSpan);
        });
        return (written.Count, errors);
    }
}
