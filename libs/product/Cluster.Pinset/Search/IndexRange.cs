namespace Cluster.Pinset.Search;

/// <summary>The keys of a <see cref="PinIndex"/> from a start to before an end, and the direction in which they are read.</summary>
public sealed record IndexRange(byte[] Start, byte[] End, bool IsDescending = false)
{
    /// <summary>All keys. No CID, name or time begins with 0xFF.</summary>
    public static IndexRange All { get; } = new([], [0xFF]);

    /// <summary>The place between two keys at which reading begins. Reading from there in the other direction gives the others.</summary>
    public byte[] Position => IsDescending ? End : Start;

    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(Start) >= 0 && key.SequenceCompareTo(End) < 0;

    /// <summary>Compares two keys in the direction of reading.</summary>
    public int Compare(byte[] first, byte[] second) => first.AsSpan().SequenceCompareTo(second) * (IsDescending ? -1 : 1);

    /// <summary>Returns the part from a <see cref="Position"/> on.</summary>
    public IndexRange From(byte[] position) =>
        Compare(position, Position) <= 0 ? this : IsDescending ? this with { End = position } : this with { Start = position };

    /// <summary>Returns the part that begins with a key.</summary>
    public IndexRange At(byte[] key) => From(IsDescending ? [.. key, 0] : key);

    /// <summary>Returns the part that is read after a key.</summary>
    public IndexRange After(byte[] key) => From(IsDescending ? key : [.. key, 0]);
}
