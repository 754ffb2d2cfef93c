namespace Cluster.Migration.Badger;

/// <summary>A stored value: flags, and the value or a pointer to it in a value log.</summary>
/// <param name="Flags">1: the key is deleted; 2: a pointer; 8: to be merged with earlier values; 64, 128: part and end of a transaction.</param>
/// <param name="ExpiresAt">When the value ends; 0: never.</param>
/// <param name="Content">The value or the pointer.</param>
internal readonly record struct BadgerValue(byte Flags, ulong ExpiresAt, ReadOnlyMemory<byte> Content)
{
    public const byte Deleted = 1;
    public const byte Pointer = 2;
    public const byte Merge = 8;
    public const byte Transaction = 64;
    public const byte EndOfTransaction = 128;

    /// <summary>The kind of the entry for those that merge the sources.</summary>
    public Lsm.KeyKind Kind => (Flags & Deleted) != 0 ? Lsm.KeyKind.Delete : (Flags & Merge) != 0 || ExpiresAt != 0 ? Lsm.KeyKind.Merge : Lsm.KeyKind.Set;

    /// <summary>Reads the form in tables.</summary>
    public static BadgerValue Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new SpanReader(bytes.Span);
        var flags = reader.Byte();
        reader.Byte(); // the user's own flags
        var end = reader.Varint();
        return new BadgerValue(flags, end, bytes[^reader.Rest.Length..]);
    }
}
