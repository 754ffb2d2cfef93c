using System.Buffers;
using Cluster.Model;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.Transfer;

/// <summary>
/// An export of what is readable of a damaged pinset. It may lack pins, and have removed ones. It has no keys, because the damage may have
/// hit a revocation, and it keeps the APIs closed.
/// </summary>
public static class StateSalvage
{
    /// <summary>Writes the export. Returns the number of entries, the errors that it went around, and whether it closes the APIs.</summary>
    public static (int Count, IReadOnlyCollection<string> Errors, bool IsClosed) Run(
        string folder, Stream output, CancellationToken cancellationToken)
    {
        // Both generations, because the row that names the present one may be lost. The other one is empty unless an import was killed.
        var prefixes = SystemRecordKinds.All.Select(static kind => kind.Rows).Prepend(StateKeys.Pins)
            .SelectMany(static rows => (byte[][])[[StateKeys.Generation0, rows], [StateKeys.Generation0 + 1, rows]])
            .ToArray();
        var written = new HashSet<Cid>();
        var line = new ArrayBufferWriter<byte>();
        var (hasKeys, hasUsers) = (false, false);
        var errors = Database.Salvage(folder, new DatabaseOptions { Format = PinStore.Format }, prefixes, (key, value) =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            var pin = PinRecord.Read(key[1] == StateKeys.Pins ? value[sizeof(ulong)..] : value);
            hasUsers |= AccessRecordCodec.ReadUser(pin) is not null;
            if (AccessRecordCodec.ReadKey(pin) is null)
                Write(pin);
            else
                hasKeys = true;
        });

        // The record that closes the APIs may be lost together with the keys.
        var closing = AccessRecordCodec.CreateClosingPin();
        if (hasKeys || (hasUsers && errors.Count > 0))
            Write(closing);
        return (written.Count, errors, written.Contains(closing.Cid));

        void Write(Pin pin)
        {
            if (!written.Add(pin.Cid))
                return;
            line.ResetWrittenCount();
            ExportLine.Write(line, pin);
            output.Write(line.WrittenSpan);
        }
    }
}
