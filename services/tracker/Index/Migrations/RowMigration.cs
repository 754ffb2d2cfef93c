using System.Buffers;
using Cluster.Model;
using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Index;

/// <summary>
/// Rewrites the rows of versions 1 and 2 of the index, which releases up to 2.5.0 wrote. They store the ancestry and the facts of the
/// queue as inline CIDs in the list of needed versions. Each row says which layout it has, so a killed run can be repeated.
/// </summary>
internal static class RowMigration
{
    private const int BytesPerWrite = 1 << 20;
    private const ulong AncestryCodec = 0x300001;
    private const ulong QueueingCodec = 0x300010;
    private const int RouteShift = 3;
    private const int RouteMask = 3;
    private const int StageShift = 6;

    [Flags]
    private enum RowFlags : byte
    {
        Priority = 1,
        MayBePinned = 4,
        HasRetry = 8,
        HasUpdate = 16,
        HasVerification = 32,
        HasVersions = 64,
        HasCopy = 128,
    }

    [Flags]
    private enum CopyFlags : byte
    {
        IsCheckUrgent = 1,
        MayBeLost = 2,
        LacksSpace = 4,
    }

    [Flags]
    private enum QueueFlags : byte
    {
        IsRepair = 1,
        IsBetweenSearches = 2,
        IsLateHolder = 4,
        IsMoving = 8,
    }

    /// <exception cref="StorageException">A row is damaged, or the database cannot be written.</exception>
    public static void Run(Database database)
    {
        using var batch = new WriteBatch();
        using var rows = database.CreateCursor(CursorRange.Prefix(IndexKeys.Rows), fillCache: false);
        var converted = new ArrayBufferWriter<byte>();
        while (rows.MoveNext())
        {
            if (TrackedPinCodec.IsCurrent(rows.Value))
                continue;
            converted.ResetWrittenCount();
            try
            {
                TrackedPinCodec.Write(Read(Cid.FromBytes(rows.Key[IndexKeys.Rows.Length..]), new RowReader(rows.Value)), converted);
            }
            catch (Exception e) when (TrackedPinCodec.IsDamage(e))
            {
                throw new StorageException(StorageErrorKind.Corruption, $"a row in {database.Path} is damaged: {e.Message}", e);
            }

            batch.Put(rows.Key, converted.WrittenSpan);
            if (batch.SizeInBytes < BytesPerWrite)
                continue;
            database.Write(batch, Durability.Buffered);
            batch.Clear();
        }

        database.Write(batch, Durability.Buffered);
    }

    private static TrackedPin Read(Cid cid, RowReader row)
    {
        var state = TrackedPinCodec.ReadState(ref row);
        var flags = (RowFlags)row.ReadByte();
        var pin = new TrackedPin
        {
            Cid = cid,
            State = state,
            Priority = flags.HasFlag(RowFlags.Priority),
            MayBePinned = flags.HasFlag(RowFlags.MayBePinned),
            Kind = (PinsetEntryType)row.ReadByte(),
            Since = row.ReadTime(),
            Created = row.ReadTime(),
            MaxDepth = row.ReadSigned(),
            Attempts = (int)row.ReadVarint(),
            Generation = row.ReadVarint(),
            RetryAt = flags.HasFlag(RowFlags.HasRetry) ? row.ReadTime() : null,
            PinUpdate = flags.HasFlag(RowFlags.HasUpdate) ? row.ReadCid() : null,
        };
        for (var count = flags.HasFlag(RowFlags.HasVersions) ? row.ReadVarint() : 0; count > 0; count--)
            pin = AddVersion(pin, row.ReadCid());
        if (flags.HasFlag(RowFlags.HasVerification))
            pin = pin with { Verification = new Verification(row.ReadTime(), row.ReadText()) };
        if (flags.HasFlag(RowFlags.HasCopy))
            pin = AddCopy(pin, ref row);
        return pin with { Error = row.ReadText(), Details = row.Rest.ToArray() };
    }

    private static TrackedPin AddVersion(TrackedPin pin, Cid version) => version.Codec switch
    {
        AncestryCodec => pin with { Ancestry = PinAncestry.Read(version.Multihash.Digest) },
        QueueingCodec => pin with { Queueing = ReadQueueing(new RowReader(version.Multihash.Digest)) },
        _ => pin with { NeededVersions = [.. pin.NeededVersions, version] },
    };

    private static TrackedPin AddCopy(TrackedPin pin, ref RowReader row)
    {
        var size = row.ReadInt64();
        var checkedAt = row.ReadTime();
        var flags = (CopyFlags)row.ReadByte();
        return pin with
        {
            Size = size,
            CheckedAt = checkedAt.UtcTicks > 0 ? checkedAt : null,
            IsCheckUrgent = flags.HasFlag(CopyFlags.IsCheckUrgent),
            MayBeLost = flags.HasFlag(CopyFlags.MayBeLost),
            LacksSpace = flags.HasFlag(CopyFlags.LacksSpace),
            Route = (FetchRoute)(((int)flags >> RouteShift) & RouteMask),
            Stage = (SpareStage)((int)flags >> StageShift),
        };
    }

    private static QueueFacts ReadQueueing(RowReader bytes)
    {
        var facts = new QueueFacts
        {
            Owner = (ulong)bytes.ReadInt64(),
            Source = bytes.ReadUInt32(),
            SearchTime = TimeSpan.FromTicks(bytes.ReadInt64()),
        };
        var flags = (QueueFlags)bytes.ReadByte();
        var pausedBytes = bytes.ReadInt64();
        var owners = new List<ulong>();
        while (!bytes.Rest.IsEmpty)
            owners.Add((ulong)bytes.ReadInt64());
        return facts with
        {
            IsRepair = flags.HasFlag(QueueFlags.IsRepair),
            IsBetweenSearches = flags.HasFlag(QueueFlags.IsBetweenSearches),
            IsLateHolder = flags.HasFlag(QueueFlags.IsLateHolder),
            IsMoving = flags.HasFlag(QueueFlags.IsMoving),
            PausedBytes = pausedBytes,
            OtherOwners = owners,
        };
    }
}
