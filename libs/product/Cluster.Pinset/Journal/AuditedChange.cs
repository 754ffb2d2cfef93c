using System.Buffers.Binary;
using Cluster.Model;
using Cluster.Pinset.Records;

namespace Cluster.Pinset.Journal;

/// <summary>The body of a <see cref="JournalKind.Audited"/> entry: a system record before and after a change.</summary>
/// <param name="Before">The earlier record; null if the record is new.</param>
/// <param name="After">The record now; null if it was removed.</param>
public sealed record AuditedChange(Pin? Before, Pin? After)
{
    /// <summary>The user who made the change; empty if the API needed no credentials, or if an older peer accepted it.</summary>
    public string Author => After?.Author ?? Before?.RemovedBy ?? string.Empty;

    /// <summary>Reads the length of the earlier record, that record, and the later one.</summary>
    public static AuditedChange Parse(ReadOnlySpan<byte> body)
    {
        var before = GetBefore(body);
        var after = GetAfter(body);
        return new(before.IsEmpty ? null : PinRecord.Read(before), after.IsEmpty ? null : PinRecord.Read(after));
    }

    internal static ReadOnlySpan<byte> GetBefore(ReadOnlySpan<byte> body) =>
        body.Slice(sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(body));

    internal static ReadOnlySpan<byte> GetAfter(ReadOnlySpan<byte> body) => body[(sizeof(int) + GetBefore(body).Length)..];

    internal static byte[] Encode(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        byte[] body = [0, 0, 0, 0, .. before, .. after];
        BinaryPrimitives.WriteInt32LittleEndian(body, before.Length);
        return body;
    }
}
