using Cluster.Model;
using Cluster.Model.PinningService;

namespace Cluster.Pinset.Journal;

/// <summary>
/// Carries <see cref="PinningRequest.OwnedSince"/> beside the record in an entry of the journal. A peer that was down dates its entries
/// to its return, so their time does not tell which of two users of one name they concern.
/// </summary>
public static class OwnershipDate
{
    private const int RecordField = 17;

    /// <summary>Returns the date in the entry of a request; null if it has none.</summary>
    public static DateTimeOffset? Read(in JournalEntry entry)
    {
        for (var reader = new ProtobufReader(entry.Body.Span); reader.Next();)
        {
            if (reader.Field == RecordField)
                return new DateTimeOffset((long)reader.Number, TimeSpan.Zero);
        }

        return null;
    }

    /// <summary>Returns a record with the date of its request, if that is known.</summary>
    internal static byte[] AddToRecord(byte[] record, PinningRequest request)
    {
        if (request.OwnedSince is not { UtcTicks: var ticks })
            return record;

        // The tag has two bytes.
        var bytes = new byte[record.Length + 2 + ProtobufWriter.VarintSize((ulong)ticks)];
        record.CopyTo(bytes, 0);
        new ProtobufWriter(bytes.AsSpan(record.Length)).Varint(RecordField, (ulong)ticks);
        return bytes;
    }
}
