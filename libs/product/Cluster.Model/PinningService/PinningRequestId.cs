using System.Buffers.Binary;
using Ipld;

namespace Cluster.Model.PinningService;

/// <summary>
/// ID of a request of the Pinning Service API: a UUID of version 7. It begins with the creation time, so that IDs sort by age.
/// </summary>
/// <param name="High">Milliseconds since 1970 (48 bits), version (4), microseconds within the millisecond (12).</param>
/// <param name="Low">Variant (2 bits) and random bits.</param>
public readonly record struct PinningRequestId(ulong High, ulong Low)
{
    /// <summary>Size of an ID in bytes.</summary>
    public const int Size = 16;

    private const ulong Version = 7UL << 12;
    private const ulong Variant = 1UL << 63;
    private const int TextLength = 36;

    // CIDv1, codec raw, identity hash, digest length; then the text that `ipfs cat` shows.
    private static readonly byte[] EntryPrefix = [0x01, 0x55, 0x00, 16 + TextLength, .. "pinning-request/"u8];

    /// <summary>Creation time in microseconds since 1970.</summary>
    public long Microseconds => (long)(High >> 16) * 1000 + (long)(High & 0xFFF);

    /// <summary>Creation time.</summary>
    public GoTime Created => GoTime.FromUnix(Math.DivRem(Microseconds, 1_000_000, out var rest), rest * 1000);

    /// <summary>Creates an ID for a given time.</summary>
    public static PinningRequestId Create(long microseconds)
    {
        var (milliseconds, rest) = Math.DivRem(microseconds, 1000);
        Span<byte> random = stackalloc byte[8];

        // An ID must be unique, but it is no secret: access is checked by the owner. A simulation can seed this generator.
        Random.Shared.NextBytes(random);
        return new(((ulong)milliseconds << 16) | Version | (ulong)rest, (BinaryPrimitives.ReadUInt64BigEndian(random) >> 2) | Variant);
    }

    /// <summary>Returns the lowest ID that a request of this time can have.</summary>
    public static PinningRequestId Lowest(long microseconds)
    {
        var (milliseconds, rest) = Math.DivRem(Math.Clamp(microseconds, 0, ((1L << 48) * 1000) - 1), 1000);
        return new(((ulong)milliseconds << 16) | Version | (ulong)rest, 0);
    }

    /// <summary>Parses a UUID of this form, in lower case.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out PinningRequestId id)
    {
        id = default;
        if (!Guid.TryParseExact(text, "D", out var uuid))
            return false;
        Span<byte> bytes = stackalloc byte[Size];
        uuid.TryWriteBytes(bytes, bigEndian: true, out _);
        id = FromBytes(bytes);
        return IsValid(id) && text.SequenceEqual(id.ToString());
    }

    /// <summary>Reads an ID written by <see cref="Write"/>.</summary>
    public static PinningRequestId FromBytes(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]));

    /// <summary>Whether the bytes are a CID created by <see cref="ToEntryCid"/>.</summary>
    public static bool IsEntry(ReadOnlySpan<byte> cid) => cid.Length == EntryPrefix.Length + TextLength && cid.StartsWith(EntryPrefix);

    /// <summary>Reads the ID from a CID created by <see cref="ToEntryCid"/>.</summary>
    public static bool TryFromEntry(ReadOnlySpan<byte> cid, out PinningRequestId id)
    {
        id = default;
        if (!IsEntry(cid))
            return false;
        Span<char> text = stackalloc char[TextLength];
        for (var i = 0; i < TextLength; i++)
            text[i] = (char)cid[EntryPrefix.Length + i];
        return TryParse(text, out id);
    }

    /// <summary>Returns the CID of the request's pin in the pinset. The CID contains the ID itself, so no block is needed.</summary>
    public Cid ToEntryCid()
    {
        var text = ToString();
        var cid = new byte[EntryPrefix.Length + TextLength];
        EntryPrefix.CopyTo(cid, 0);
        for (var i = 0; i < TextLength; i++)
            cid[EntryPrefix.Length + i] = (byte)text[i];
        return Cid.FromBytes(cid);
    }

    /// <summary>Writes the ID in an order of bytes in which IDs sort by age.</summary>
    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteUInt64BigEndian(target, High);
        BinaryPrimitives.WriteUInt64BigEndian(target[8..], Low);
    }

    /// <summary>Returns the UUID.</summary>
    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[Size];
        Write(bytes);
        return new Guid(bytes, bigEndian: true).ToString("D");
    }

    private static bool IsValid(in PinningRequestId id) => (id.High & 0xF000) == Version && (id.High & 0xFFF) < 1000 && id.Low >> 62 == 2;
}

/// <summary>
/// Creates IDs of requests. Their times differ by at least a millisecond, because clients page by time and JavaScript has no higher
/// precision. During long bursts they differ by a microsecond, so that the times do not run ahead of the clock. Thread-safe.
/// </summary>
public sealed class PinningRequestIds(TimeProvider timeProvider)
{
    private const long MaxAhead = 100_000;

    private readonly Lock _lock = new();
    private long _last;

    /// <summary>Creates an ID.</summary>
    public PinningRequestId Next()
    {
        var now = (timeProvider.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        lock (_lock)
        {
            var next = now - (now % 1000);
            if (next <= _last)
            {
                next = _last - (_last % 1000) + 1000;
                if (next > now + MaxAhead)
                    next = _last + 1;
            }

            _last = next;
            return PinningRequestId.Create(next);
        }
    }
}
