using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Cluster.Model;
using Cluster.Tracker.Operations;
using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Index;

/// <summary>
/// Rows of the index as bytes: state, flags, kind, then the times (ticks, UTC), the small numbers as varints, the optional parts that
/// the flags announce, the error, and the details up to the end. A change of this layout needs a new <see cref="PinIndex.Format"/>.
/// </summary>
internal static class TrackedPinCodec
{
    // Rows of earlier releases may have the flag 2, so it must not get a new meaning.
    private const byte PriorityFlag = 1;
    private const byte MayHoldFlag = 4;
    private const byte RetryFlag = 8;
    private const byte UpdateFlag = 16;
    private const byte VerificationFlag = 32;
    private const byte VersionsFlag = 64;
    private const byte CopyFlag = 128;
    private const byte UrgentCopyFlag = 1;
    private const byte LostCopyFlag = 2;
    private const byte NoSpaceCopyFlag = 4;

    // The flags are used up, so the ancestry is an inline CID with this private code in the list of versions. The last release takes it
    // for a version that it does not hold, and so a peer can go back to that release.
    private const ulong AncestryCodec = 0x300001;

    // The facts of the queue are stored in the same way: the owner, the source, the time of the search, a byte of flags,
    // the bytes of a paused fetch, and any further owners.
    private const ulong QueueingCodec = 0x300010;
    private const int QueueingLength = 8 + 4 + 8 + 1 + 8;
    private const byte RepairFlag = 1;
    private const byte BetweenSearchesFlag = 2;
    private const byte LateHolderFlag = 4;
    private const byte MovingFlag = 8;

    // The route and the stage each take two bits of the copy's flags, which earlier releases ignore.
    private const int RouteShift = 3;
    private const int RouteMask = 3;
    private const int StageShift = 6;
    private const int CopyLength = 8 + 8 + 1;
    private const int FixedLength = 3 + 8 + 8;

    /// <summary>Maximum length of a stored error message in bytes: an IPFS daemon may return a whole page.</summary>
    private const int MaxErrorBytes = 4096;

    /// <summary>The state of a row, without reading the rest.</summary>
    public static TrackedPinState StateOf(ReadOnlySpan<byte> row) => (TrackedPinState)row[0];

    /// <summary>Appends a row.</summary>
    public static void Write(TrackedPin pin, ArrayBufferWriter<byte> target)
    {
        var versions = pin.Ancestry is { } ancestry
            ? [.. pin.NeededVersions, Cid.CreateV1(AncestryCodec, Multihash.Create(MultihashCode.Identity, ancestry.ToBytes()))]
            : pin.NeededVersions;
        if (pin.State is TrackedPinState.PinQueued or TrackedPinState.PinError && pin.Queueing != default)
            versions = [.. versions, WriteQueueing(pin.Queueing)];
        byte flags = 0;
        if (pin.Priority)
            flags |= PriorityFlag;
        if (pin.MayBePinned)
            flags |= MayHoldFlag;
        if (pin.RetryAt is not null)
            flags |= RetryFlag;
        if (pin.PinUpdate is not null)
            flags |= UpdateFlag;
        if (pin.Verification is not null)
            flags |= VerificationFlag;
        if (versions.Count > 0)
            flags |= VersionsFlag;
        if (pin.Size > 0 || pin.CheckedAt is not null || pin.IsCheckUrgent || pin.MayBeLost || pin.LacksSpace || pin.Route != default)
            flags |= CopyFlag;
        if (pin.Stage != SpareStage.None)
            flags |= CopyFlag;

        var head = target.GetSpan(FixedLength);
        head[0] = (byte)pin.State;
        head[1] = flags;
        head[2] = (byte)pin.Kind;
        BinaryPrimitives.WriteInt64LittleEndian(head[3..], pin.Since.UtcTicks);
        BinaryPrimitives.WriteInt64LittleEndian(head[11..], pin.Created.UtcTicks);
        target.Advance(FixedLength);
        WriteVarint(target, (uint)(pin.MaxDepth << 1 ^ pin.MaxDepth >> 31));
        WriteVarint(target, (uint)pin.Attempts);
        WriteVarint(target, pin.Generation);
        if (pin.RetryAt is { } retryAt)
        {
            BinaryPrimitives.WriteInt64LittleEndian(target.GetSpan(8), retryAt.UtcTicks);
            target.Advance(8);
        }

        if (pin.PinUpdate is { } update)
            WriteBytes(target, update.Bytes);
        if (versions.Count > 0)
        {
            WriteVarint(target, (uint)versions.Count);
            foreach (var version in versions)
                WriteBytes(target, version.Bytes);
        }

        if (pin.Verification is { } verification)
        {
            BinaryPrimitives.WriteInt64LittleEndian(target.GetSpan(8), verification.StartedAt.UtcTicks);
            target.Advance(8);
            WriteError(target, verification.Damage);
        }

        if ((flags & CopyFlag) != 0)
        {
            var copy = target.GetSpan(CopyLength);
            BinaryPrimitives.WriteInt64LittleEndian(copy, pin.Size);
            BinaryPrimitives.WriteInt64LittleEndian(copy[8..], pin.CheckedAt?.UtcTicks ?? 0);
            copy[16] = (byte)((pin.IsCheckUrgent ? UrgentCopyFlag : 0) | (pin.MayBeLost ? LostCopyFlag : 0)
                | (pin.LacksSpace ? NoSpaceCopyFlag : 0) | (((int)pin.Route & RouteMask) << RouteShift) | ((int)pin.Stage << StageShift));
            target.Advance(CopyLength);
        }

        WriteError(target, pin.Error);
        target.Write(pin.Details.Span);
    }

    /// <summary>Reads a row.</summary>
    /// <exception cref="InvalidDataException">The row is damaged.</exception>
    public static TrackedPin Read(Cid cid, ReadOnlySpan<byte> row)
    {
        try
        {
            return ReadRow(cid, row);
        }
        catch (Exception e) when (e is IndexOutOfRangeException or ArgumentOutOfRangeException or FormatException)
        {
            throw new InvalidDataException(
                $"the tracker's row of {cid} is damaged; stop the peer and remove the folder tracker in its configuration folder: "
                + "what it held is read anew from the pinset and the daemon", e);
        }
    }

    private static TrackedPin ReadRow(Cid cid, ReadOnlySpan<byte> row)
    {
        if (StateOf(row) is TrackedPinState.Unpinned or TrackedPinState.Pinning or TrackedPinState.Unpinning or > TrackedPinState.InGrace)
            throw new FormatException("unknown state");
        var flags = row[1];
        var at = FixedLength;
        var depth = ReadVarint(row, ref at);
        var attempts = (int)ReadVarint(row, ref at);
        var generation = ReadVarint(row, ref at);
        DateTimeOffset? retryAt = null;
        if ((flags & RetryFlag) != 0)
        {
            retryAt = Time(row[at..]);
            at += 8;
        }

        Cid? update = (flags & UpdateFlag) != 0 ? Cid.FromBytes(ReadBytes(row, ref at)) : null;
        PinAncestry? ancestry = null;
        QueueFacts queueing = default;
        Cid[] versions = [];
        for (var count = (flags & VersionsFlag) != 0 ? ReadVarint(row, ref at) : 0; count > 0; count--)
        {
            var version = Cid.FromBytes(ReadBytes(row, ref at));
            if (version.Codec == AncestryCodec)
                ancestry = PinAncestry.Read(version.Multihash.Digest);
            else if (version.Codec == QueueingCodec)
                queueing = ReadQueueing(version.Multihash.Digest);
            else
                versions = [.. versions, version];
        }

        Verification? verification = null;
        if ((flags & VerificationFlag) != 0)
        {
            var startedAt = Time(row[at..]);
            at += 8;
            verification = new Verification(startedAt, Encoding.UTF8.GetString(ReadBytes(row, ref at)));
        }

        var copy = row.Slice(at, (flags & CopyFlag) != 0 ? CopyLength : 0);
        at += copy.Length;
        var error = ReadBytes(row, ref at);
        return new TrackedPin
        {
            Cid = cid,
            State = (TrackedPinState)row[0],
            Kind = (PinsetEntryType)row[2],
            Since = Time(row[3..]),
            Created = Time(row[11..]),
            Priority = (flags & PriorityFlag) != 0,
            MayBePinned = (flags & MayHoldFlag) != 0,
            MaxDepth = (int)(depth >> 1) ^ -(int)(depth & 1),
            Attempts = attempts,
            Generation = generation,
            RetryAt = retryAt,
            PinUpdate = update,
            Ancestry = ancestry,
            Queueing = queueing,
            NeededVersions = versions,
            Verification = verification,
            Size = copy.IsEmpty ? 0 : BinaryPrimitives.ReadInt64LittleEndian(copy),
            CheckedAt = !copy.IsEmpty && Time(copy[8..]) is { UtcTicks: > 0 } checkedAt ? checkedAt : null,
            IsCheckUrgent = !copy.IsEmpty && (copy[16] & UrgentCopyFlag) != 0,
            MayBeLost = !copy.IsEmpty && (copy[16] & LostCopyFlag) != 0,
            LacksSpace = !copy.IsEmpty && (copy[16] & NoSpaceCopyFlag) != 0,
            Route = copy.IsEmpty ? default : (FetchRoute)((copy[16] >> RouteShift) & RouteMask),
            Stage = copy.IsEmpty ? default : (SpareStage)(copy[16] >> StageShift),
            Error = error.IsEmpty ? string.Empty : Encoding.UTF8.GetString(error),
            Details = row[at..].ToArray(),
        };
    }

    private static Cid WriteQueueing(QueueFacts facts)
    {
        Span<byte> bytes = stackalloc byte[QueueingLength + (facts.OtherOwners.Count * sizeof(ulong))];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, facts.Owner);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[8..], facts.Source);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[12..], facts.SearchTime.Ticks);
        bytes[20] = (byte)((facts.IsRepair ? RepairFlag : 0) | (facts.IsBetweenSearches ? BetweenSearchesFlag : 0)
            | (facts.IsLateHolder ? LateHolderFlag : 0) | (facts.IsMoving ? MovingFlag : 0));
        BinaryPrimitives.WriteInt64LittleEndian(bytes[21..], facts.PausedBytes);
        for (var i = 0; i < facts.OtherOwners.Count; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[(QueueingLength + (i * sizeof(ulong)))..], facts.OtherOwners[i]);
        return Cid.CreateV1(QueueingCodec, Multihash.Create(MultihashCode.Identity, bytes));
    }

    private static QueueFacts ReadQueueing(ReadOnlySpan<byte> bytes) => new()
    {
        Owner = BinaryPrimitives.ReadUInt64LittleEndian(bytes),
        Source = BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]),
        SearchTime = TimeSpan.FromTicks(BinaryPrimitives.ReadInt64LittleEndian(bytes[12..])),
        IsRepair = (bytes[20] & RepairFlag) != 0,
        IsBetweenSearches = (bytes[20] & BetweenSearchesFlag) != 0,
        PausedBytes = BinaryPrimitives.ReadInt64LittleEndian(bytes[21..]),
        IsLateHolder = (bytes[20] & LateHolderFlag) != 0,
        IsMoving = (bytes[20] & MovingFlag) != 0,
        OtherOwners = ReadOwners(bytes[QueueingLength..]),
    };

    private static ulong[] ReadOwners(ReadOnlySpan<byte> bytes)
    {
        var owners = bytes.IsEmpty ? [] : new ulong[bytes.Length / sizeof(ulong)];
        for (var i = 0; i < owners.Length; i++)
            owners[i] = BinaryPrimitives.ReadUInt64LittleEndian(bytes[(i * sizeof(ulong))..]);
        return owners;
    }

    private static DateTimeOffset Time(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadInt64LittleEndian(bytes), TimeSpan.Zero);

    private static void WriteError(ArrayBufferWriter<byte> target, string error)
    {
        if (error.Length == 0)
        {
            WriteVarint(target, 0);
            return;
        }

        Span<byte> text = stackalloc byte[MaxErrorBytes];
        Encoding.UTF8.GetEncoder().Convert(error, text, flush: true, out _, out var length, out _);
        WriteBytes(target, text[..length]);
    }

    private static void WriteBytes(ArrayBufferWriter<byte> target, ReadOnlySpan<byte> bytes)
    {
        WriteVarint(target, (uint)bytes.Length);
        target.Write(bytes);
    }

    private static ReadOnlySpan<byte> ReadBytes(ReadOnlySpan<byte> row, ref int at)
    {
        var length = (int)ReadVarint(row, ref at);
        var bytes = row.Slice(at, length);
        at += length;
        return bytes;
    }

    private static void WriteVarint(ArrayBufferWriter<byte> target, uint value)
    {
        var span = target.GetSpan(5);
        var length = 0;
        for (; value >= 0x80; value >>= 7)
            span[length++] = (byte)(value | 0x80);
        span[length++] = (byte)value;
        target.Advance(length);
    }

    private static uint ReadVarint(ReadOnlySpan<byte> row, ref int at)
    {
        uint value = 0;
        for (var shift = 0; shift < 35; shift += 7)
        {
            var next = row[at++];
            value |= (uint)(next & 0x7f) << shift;
            if (next < 0x80)
                return value;
        }

        throw new FormatException("overlong number");
    }
}
