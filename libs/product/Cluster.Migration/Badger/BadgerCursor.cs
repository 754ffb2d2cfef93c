using System.Buffers.Binary;
using Cluster.Migration.Lsm;

namespace Cluster.Migration.Badger;

/// <summary>Entries whose keys end with the complement of their version, so that the newest one comes first.</summary>
internal abstract class BadgerCursor(BadgerValueLogs logs) : EntryCursor
{
    private const int VersionSize = 8;

    public override ReadOnlySpan<byte> Key => FullKey[..^VersionSize];

    public override ulong Trailer => (~BinaryPrimitives.ReadUInt64BigEndian(FullKey[^VersionSize..]) << 8) | (byte)Stored.Kind;

    public override ReadOnlySpan<byte> Value => (Stored.Flags & BadgerValue.Pointer) == 0 ? Stored.Content.Span : logs.Read(Stored.Content.Span, FullKey);

    protected abstract ReadOnlySpan<byte> FullKey { get; }

    protected abstract BadgerValue Stored { get; }

    /// <summary>Checks that a key has a version.</summary>
    protected static ReadOnlySpan<byte> Check(ReadOnlySpan<byte> key) =>
        key.Length >= VersionSize ? key : throw new UnreadableDataException("a table has an invalid key");
}
