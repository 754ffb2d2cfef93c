using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Records;

namespace Cluster.Pinset.Journal;

/// <summary>Tells a user's change of a pin from bookkeeping, whose record still names the last author.</summary>
internal static class PutClassifier
{
    private const int TimestampField = 6;
    private const int OptionsField = 7;
    private const int AuthorField = 10;

    /// <summary>Returns the kind of a put; null if it is bookkeeping that changes nothing for readers.</summary>
    /// <param name="old">The record before; empty for a new pin.</param>
    /// <param name="record">The record now.</param>
    /// <param name="isPlain">Whether it is an administrator's write, as opposed to a strengthening, an automatic write or a
    /// recomputation.</param>
    internal static JournalKind? GetKind(ReadOnlySpan<byte> old, ReadOnlySpan<byte> record, bool isPlain)
    {
        if (old.IsEmpty)
            return JournalKind.Added;
        if (Differs(old, record, TimestampField) || (isPlain && old.SequenceEqual(record)))
            return JournalKind.Updated;
        if (Differs(old, record, OptionsField))
            return isPlain || (Differs(old, record, AuthorField) && !IsRelabeled(record)) ? JournalKind.Updated : JournalKind.Recomputed;
        if (HaveSameHolders(PinRecord.Read(old), PinRecord.Read(record)))
            return isPlain ? JournalKind.Updated : null;
        return JournalKind.Moved;
    }

    private static bool IsRelabeled(ReadOnlySpan<byte> record) =>
        RequestedContent.IsRelabeled(PinRecord.Read(record).Options.Metadata ?? Metadata.Empty);

    private static bool HaveSameHolders(Pin a, Pin b) => a.Allocations!.SequenceEqual(b.Allocations!)
        && a.LeavingPeers.SequenceEqual(b.LeavingPeers) && a.HasUserAllocations == b.HasUserAllocations;

    private static bool Differs(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b, int field) => !Find(a, field).SequenceEqual(Find(b, field));

    private static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> record, int field)
    {
        for (var reader = new ProtobufReader(record); reader.Next();)
        {
            if (reader.Field == field)
                return reader.Content;
        }

        return default;
    }
}
