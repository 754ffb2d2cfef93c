using System.Buffers;
using Cluster.Model;
using Cluster.Tracker.Operations;
using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Index;

/// <summary>
/// Rows of the index as bytes: a marker of the layout, the values that every row has, the optional parts that its flags announce, and
/// the details up to the end. Another layout needs a new marker, a new <see cref="PinIndex.Format"/> and a migration.
/// </summary>
internal static class TrackedPinCodec
{
    /// <summary>The first byte of a row since version 3 of the format. Earlier rows begin with their state, which is below 0x80.</summary>
    private const byte Marker = 0x83;

    [Flags]
    private enum RowFlags : uint
    {
        HasSize = 1 << 0,
        HasCheckedAt = 1 << 1,
        HasVerification = 1 << 2,
        HasAncestry = 1 << 3,
        HasUpdate = 1 << 4,
        HasRetry = 1 << 5,
        HasQueueing = 1 << 6,
        HasVersions = 1 << 7,
        Priority = 1 << 8,
        MayBePinned = 1 << 9,
        MayBeLost = 1 << 10,
        IsCheckUrgent = 1 << 11,
        LacksSpace = 1 << 12,
    }

    [Flags]
    private enum QueueFlags : uint
    {
        IsRepair = 1 << 0,
        IsBetweenSearches = 1 << 1,
        IsLateHolder = 1 << 2,
        IsMoving = 1 << 3,
    }

    /// <summary>Returns whether a row has the present layout.</summary>
    public static bool IsCurrent(ReadOnlySpan<byte> row) => row is [Marker, ..];

    /// <summary>The state of a row, without reading the rest.</summary>
    public static TrackedPinState StateOf(ReadOnlySpan<byte> row) => (TrackedPinState)row[1];

    /// <summary>Appends a row.</summary>
    public static void Write(TrackedPin pin, ArrayBufferWriter<byte> target)
    {
        var flags = GetFlags(pin);
        var row = new RowWriter(target);
        row.WriteByte(Marker);
        row.WriteByte((byte)pin.State);
        row.WriteVarint((uint)flags);
        row.WriteByte((byte)pin.Kind);
        row.WriteByte((byte)pin.Stage);
        row.WriteByte((byte)pin.Route);
        row.WriteTime(pin.Since);
        row.WriteTime(pin.Created);
        row.WriteSigned(pin.MaxDepth);
        row.WriteVarint((uint)pin.Attempts);
        row.WriteVarint(pin.Generation);
        row.WriteText(pin.Error);
        if (flags.HasFlag(RowFlags.HasSize))
            row.WriteInt64(pin.Size);
        if (pin.CheckedAt is { } checkedAt)
            row.WriteTime(checkedAt);
        if (pin.Verification is { } verification)
        {
            row.WriteTime(verification.StartedAt);
            row.WriteText(verification.Damage);
        }

        if (pin.Ancestry is { } ancestry)
            row.WriteBytes(ancestry.ToBytes());
        if (pin.PinUpdate is { } update)
            row.WriteBytes(update.Bytes);
        if (pin.RetryAt is { } retryAt)
            row.WriteTime(retryAt);
        if (flags.HasFlag(RowFlags.HasQueueing))
            WriteQueueing(row, pin.Queueing);
        if (flags.HasFlag(RowFlags.HasVersions))
        {
            row.WriteVarint((uint)pin.NeededVersions.Count);
            foreach (var version in pin.NeededVersions)
                row.WriteBytes(version.Bytes);
        }

        target.Write(pin.Details.Span);
    }

    /// <summary>Reads a row.</summary>
    /// <exception cref="InvalidDataException">The row is damaged.</exception>
    public static TrackedPin Read(Cid cid, ReadOnlySpan<byte> row)
    {
        try
        {
            return ReadRow(cid, new RowReader(row));
        }
        catch (Exception e) when (IsDamage(e))
        {
            throw new InvalidDataException(
                $"the tracker's row of {cid} is damaged; stop the peer and remove the folder tracker in its configuration folder: "
                + "what it held is read anew from the pinset and the daemon", e);
        }
    }

    /// <summary>Returns whether an exception is one that the bytes of a damaged row can cause.</summary>
    public static bool IsDamage(Exception e) => e is IndexOutOfRangeException or ArgumentOutOfRangeException or FormatException;

    /// <exception cref="FormatException">No stored row has this state.</exception>
    public static TrackedPinState ReadState(ref RowReader row)
    {
        var state = (TrackedPinState)row.ReadByte();
        return state is TrackedPinState.Unpinned or TrackedPinState.Pinning or TrackedPinState.Unpinning or > TrackedPinState.InGrace
            ? throw new FormatException("unknown state")
            : state;
    }

    private static RowFlags GetFlags(TrackedPin pin)
    {
        var isQueued = pin.State is TrackedPinState.PinQueued or TrackedPinState.PinError;
        return (pin.Size != 0 ? RowFlags.HasSize : 0)
            | (pin.CheckedAt is not null ? RowFlags.HasCheckedAt : 0)
            | (pin.Verification is not null ? RowFlags.HasVerification : 0)
            | (pin.Ancestry is not null ? RowFlags.HasAncestry : 0)
            | (pin.PinUpdate is not null ? RowFlags.HasUpdate : 0)
            | (pin.RetryAt is not null ? RowFlags.HasRetry : 0)
            | (isQueued && pin.Queueing != default ? RowFlags.HasQueueing : 0)
            | (pin.NeededVersions.Count > 0 ? RowFlags.HasVersions : 0)
            | (pin.Priority ? RowFlags.Priority : 0)
            | (pin.MayBePinned ? RowFlags.MayBePinned : 0)
            | (pin.MayBeLost ? RowFlags.MayBeLost : 0)
            | (pin.IsCheckUrgent ? RowFlags.IsCheckUrgent : 0)
            | (pin.LacksSpace ? RowFlags.LacksSpace : 0);
    }

    private static TrackedPin ReadRow(Cid cid, RowReader row)
    {
        if (row.ReadByte() != Marker)
            throw new FormatException("unknown layout");
        var state = ReadState(ref row);
        var flags = (RowFlags)row.ReadVarint();

        // The initializers run in the order of the stored values.
        return new TrackedPin
        {
            Cid = cid,
            State = state,
            Priority = flags.HasFlag(RowFlags.Priority),
            MayBePinned = flags.HasFlag(RowFlags.MayBePinned),
            MayBeLost = flags.HasFlag(RowFlags.MayBeLost),
            IsCheckUrgent = flags.HasFlag(RowFlags.IsCheckUrgent),
            LacksSpace = flags.HasFlag(RowFlags.LacksSpace),
            Kind = (PinsetEntryType)row.ReadByte(),
            Stage = (SpareStage)row.ReadByte(),
            Route = (FetchRoute)row.ReadByte(),
            Since = row.ReadTime(),
            Created = row.ReadTime(),
            MaxDepth = row.ReadSigned(),
            Attempts = (int)row.ReadVarint(),
            Generation = row.ReadVarint(),
            Error = row.ReadText(),
            Size = flags.HasFlag(RowFlags.HasSize) ? row.ReadInt64() : 0,
            CheckedAt = flags.HasFlag(RowFlags.HasCheckedAt) ? row.ReadTime() : null,
            Verification = flags.HasFlag(RowFlags.HasVerification) ? new Verification(row.ReadTime(), row.ReadText()) : null,
            Ancestry = flags.HasFlag(RowFlags.HasAncestry) ? PinAncestry.Read(row.ReadBytes()) : null,
            PinUpdate = flags.HasFlag(RowFlags.HasUpdate) ? row.ReadCid() : null,
            RetryAt = flags.HasFlag(RowFlags.HasRetry) ? row.ReadTime() : null,
            Queueing = flags.HasFlag(RowFlags.HasQueueing) ? ReadQueueing(ref row) : default,
            NeededVersions = flags.HasFlag(RowFlags.HasVersions) ? ReadVersions(ref row) : Array.Empty<Cid>(),
            Details = row.Rest.ToArray(),
        };
    }

    private static List<Cid> ReadVersions(ref RowReader row)
    {
        var versions = new List<Cid>(1);
        for (var count = row.ReadVarint(); count > 0; count--)
            versions.Add(row.ReadCid());
        return versions;
    }

    private static void WriteQueueing(RowWriter row, QueueFacts facts)
    {
        var flags = (facts.IsRepair ? QueueFlags.IsRepair : 0)
            | (facts.IsBetweenSearches ? QueueFlags.IsBetweenSearches : 0)
            | (facts.IsLateHolder ? QueueFlags.IsLateHolder : 0)
            | (facts.IsMoving ? QueueFlags.IsMoving : 0);
        row.WriteVarint((uint)flags);
        row.WriteInt64((long)facts.Owner);
        row.WriteVarint(facts.Source);
        row.WriteInt64(facts.SearchTime.Ticks);
        row.WriteInt64(facts.PausedBytes);
        row.WriteVarint((uint)facts.OtherOwners.Count);
        foreach (var owner in facts.OtherOwners)
            row.WriteInt64((long)owner);
    }

    private static QueueFacts ReadQueueing(ref RowReader row)
    {
        var flags = (QueueFlags)row.ReadVarint();
        return new QueueFacts
        {
            IsRepair = flags.HasFlag(QueueFlags.IsRepair),
            IsBetweenSearches = flags.HasFlag(QueueFlags.IsBetweenSearches),
            IsLateHolder = flags.HasFlag(QueueFlags.IsLateHolder),
            IsMoving = flags.HasFlag(QueueFlags.IsMoving),
            Owner = (ulong)row.ReadInt64(),
            Source = row.ReadVarint(),
            SearchTime = TimeSpan.FromTicks(row.ReadInt64()),
            PausedBytes = row.ReadInt64(),
            OtherOwners = ReadOwners(ref row),
        };
    }

    private static List<ulong> ReadOwners(ref RowReader row)
    {
        var owners = new List<ulong>();
        for (var count = row.ReadVarint(); count > 0; count--)
            owners.Add((ulong)row.ReadInt64());
        return owners;
    }
}
