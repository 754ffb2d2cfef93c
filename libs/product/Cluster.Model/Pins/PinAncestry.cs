using System.Buffers.Binary;
using Ipld;

namespace Cluster.Model;

/// <summary>
/// The place of a pin in a chain of versions. The pinset keeps nothing of a version that has come and gone, so a peer that has missed
/// some can tell only from this that its old copy may have blocks of the new version.
/// </summary>
/// <param name="First">The version with which the chain began. It may have been unpinned long ago.</param>
/// <param name="Parent">The version from which this one was made.</param>
/// <param name="Number">The number of steps from the first version.</param>
public sealed record PinAncestry(Cid First, Cid Parent, ulong Number)
{
    /// <summary>Returns the ancestry of a version that is made from a pin; null if there is no such pin, or it is that version.</summary>
    public static PinAncestry? After(Pin? parent, Cid version) => parent is { Type: PinType.Data } && parent.Cid != version
        ? new(parent.Ancestry?.First ?? parent.Cid, parent.Cid, (parent.Ancestry?.Number ?? 0) + 1)
        : null;

    /// <summary>Reads the result of <see cref="ToBytes"/>, and ignores what follows it. Returns null for any other bytes.</summary>
    public static PinAncestry? Read(ReadOnlySpan<byte> bytes) =>
        Cid.TryRead(bytes, out var first, out var firstLength, out _)
        && Cid.TryRead(bytes[firstLength..], out var parent, out var parentLength, out _)
        && BinaryPrimitives.TryReadUInt64BigEndian(bytes[(firstLength + parentLength)..], out var number)
            ? new(first, parent, number)
            : null;

    /// <summary>Returns the two CIDs in binary, followed by the number in eight bytes.</summary>
    public byte[] ToBytes()
    {
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, Number);
        return [.. First.Bytes, .. Parent.Bytes, .. number];
    }
}
