using System.Text;
using Cluster.Model;

namespace Cluster.Pinset.Journal;

/// <summary>
/// Carries the ID of the key with which a change was made, through the replicated set and into the journal. It travels beside the pin
/// and is no part of it, so the pinset stays the same on peers of earlier releases, which skip it.
/// </summary>
public static class KeyAttribution
{
    private const int RecordField = 16;
    private const int ValueField = 108;

    /// <summary>Returns the ID of the key in the entry of a change; empty if it has none.</summary>
    public static string Read(in JournalEntry entry) => Find(GetRecord(entry), RecordField) ?? string.Empty;

    /// <summary>Returns the ID of the key in a valid value of the replicated set; null if it has none.</summary>
    public static string? ReadValue(ReadOnlySpan<byte> value) => Find(value, ValueField);

    /// <summary>Returns a value of the replicated set with the ID of a key. The field of a base must follow it.</summary>
    public static byte[] AddToValue(byte[] value, string? keyId) => Add(value, ValueField, keyId);

    /// <summary>Returns the note of a tombstone.</summary>
    public static string CreateNote(string? remover, string? keyId) => keyId is null ? remover ?? string.Empty : $"{remover}\0{keyId}";

    /// <summary>Reads a result of <see cref="CreateNote"/>.</summary>
    public static (string? Remover, string? KeyId) ParseNote(string? note) =>
        note?.Split('\0', 2) is [var remover, var keyId] ? (remover, keyId) : (note, null);

    /// <summary>Returns a record with the ID of a key, for the journal.</summary>
    internal static byte[] AddToRecord(byte[] record, string? keyId) => Add(record, RecordField, keyId);

    private static byte[] Add(byte[] message, int field, string? keyId)
    {
        if (string.IsNullOrEmpty(keyId))
            return message;

        // The tag of either field has two bytes.
        var length = Encoding.UTF8.GetByteCount(keyId);
        var bytes = new byte[message.Length + 2 + ProtobufWriter.VarintSize((ulong)length) + length];
        message.CopyTo(bytes, 0);
        new ProtobufWriter(bytes.AsSpan(message.Length)).Text(field, keyId);
        return bytes;
    }

    private static string? Find(ReadOnlySpan<byte> message, int field)
    {
        for (var reader = new ProtobufReader(message); reader.Next();)
        {
            if (reader.Field == field && reader.WireType == 2)
                return Encoding.UTF8.GetString(reader.Content);
        }

        return null;
    }

    private static ReadOnlySpan<byte> GetRecord(in JournalEntry entry) => entry.Kind != JournalKind.Audited ? entry.Body.Span
        : AuditedChange.GetAfter(entry.Body.Span) is { IsEmpty: false } after ? after
        : AuditedChange.GetBefore(entry.Body.Span);
}
