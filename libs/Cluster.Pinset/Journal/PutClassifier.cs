using Cluster.Model;

namespace Cluster.Pinset.Journal;

/// <summary>Tells a user's change of a pin from a move, whose record still names the last author.</summary>
internal static class PutClassifier
{
    private const int TimestampField = 6;
    private const int OptionsField = 7;

    /// <summary>Returns the kind of a put. The old record is empty for a new pin.</summary>
    internal static JournalKind GetKind(ReadOnlySpan<byte> old, ReadOnlySpan<byte> record) =>
        old.IsEmpty ? JournalKind.Added
        : !old.SequenceEqual(record) && Find(old, TimestampField).SequenceEqual(Find(record, TimestampField))
            && Find(old, OptionsField).SequenceEqual(Find(record, OptionsField)) ? JournalKind.Moved
        : JournalKind.Updated;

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
