using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Tests.Index;

/// <summary>The writer of release 2.5.0 for the rows of versions 1 and 2 of the index. It is a copy, and must not change.</summary>
internal static class ReleasedRows
{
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
    private const ulong AncestryCodec = 0x300001;
    private const ulong QueueingCodec = 0x300010;
    private const int QueueingLength = 8 + 4 + 8 + 1 + 8;
    private const byte RepairFlag = 1;
    private const byte BetweenSearchesFlag = 2;
    private const byte LateHolderFlag = 4;
    private const byte MovingFlag = 8;
    private const int RouteShift = 3;
    private const int RouteMask = 3;
    private const int StageShift = 6;
    private const int CopyLength = 8 + 8 + 1;
    private const int FixedLength = 3 + 8 + 8;
    private const int MaxErrorBytes = 4096;

    public static byte[] Write(TrackedPin pin)
    {
        var target = new ArrayBufferWriter<byte>();
        Write(pin, target);
        return target.WrittenSpan.ToArray();
    }

    private static void Write(TrackedPin pin, ArrayBufferWriter<byte> target)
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

        var start = target.GetSpan(FixedLength);
        start[0] = (byte)pin.State;
        start[1] = flags;
        start[2] = (byte)pin.Kind;
        BinaryPrimitives.WriteInt64LittleEndian(start[3..], pin.Since.UtcTicks);
        BinaryPrimitives.WriteInt64LittleEndian(start[11..], pin.Created.UtcTicks);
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

    private static void WriteVarint(ArrayBufferWriter<byte> target, uint value)
    {
        var span = target.GetSpan(5);
        var length = 0;
        for (; value >= 0x80; value >>= 7)
            span[length++] = (byte)(value | 0x80);
        span[length++] = (byte)value;
        target.Advance(length);
    }
}
