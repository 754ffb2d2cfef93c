using System.Buffers;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;

namespace Cluster.Pinset.Transfer;

/// <summary>
/// Writes and reads the lines of a backup. They are those of <see cref="StateExport"/>, in an order in which they can be restored one
/// after the other. <c>ExportPinset</c> in <c>backups.proto</c> describes that order.
/// </summary>
public static class BackupLines
{
    private const int PartBytes = 64 << 10;

    /// <summary>The bytes of one pin's records after which its line is repeated, so that every group fits a message.</summary>
    private const int MaxRecordBytes = 1 << 20;

    /// <summary>Returns the lines of a snapshot in parts. Each part is valid until the next one is requested.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Write(StateSnapshot snapshot)
    {
        var output = new ArrayBufferWriter<byte>(PartBytes * 2);
        var recordBytes = 0;
        foreach (var (line, owner, mayBeginGroup) in List(snapshot))
        {
            if (owner is not null && mayBeginGroup && recordBytes >= MaxRecordBytes)
            {
                ExportLine.Write(output, owner);
                recordBytes = 0;
            }

            var start = output.WrittenCount;
            ExportLine.Write(output, line);
            recordBytes = owner is null ? 0 : recordBytes + output.WrittenCount - start;
            if (output.WrittenCount < PartBytes)
                continue;
            yield return output.WrittenMemory;
            output.ResetWrittenCount();
        }

        if (output.WrittenCount > 0)
            yield return output.WrittenMemory;
    }

    /// <summary>Parses whole lines. A pin that requests have raised is returned as the administrator's claim.</summary>
    /// <exception cref="FormatException">A line is not one of an export.</exception>
    public static List<Pin> Read(ReadOnlyMemory<byte> lines)
    {
        var pins = new List<Pin>();
        foreach (var range in lines.Span.Split((byte)'\n'))
        {
            if (lines[range].IsEmpty)
                continue;
            using var entry = GoJsonSyntax.Parse(lines[range]);
            var pin = ExportLine.Read(entry.RootElement);
            pins.Add(pin.Cid.IsDefined ? pin : throw new FormatException("a line has no CID"));
        }

        return pins;
    }

    /// <summary>Lists all lines. A record comes with the pin that it belongs to, and a version must stay beside its request.</summary>
    private static IEnumerable<(Pin Line, Pin? Owner, bool MayBeginGroup)> List(StateSnapshot snapshot)
    {
        var records = ReadCachedRecords(snapshot);
        var versions = records.Select(SiteRecordCodec.ReadVersion).OfType<SiteVersion>().ToDictionary(static version => version.Id);
        var versionLines = records.ToDictionary(static record => record.Cid);
        foreach (var record in ListLooseRecords(snapshot, records))
            yield return (record, null, true);

        var hasRequests = snapshot.Requests.Totals.Requests > 0;
        foreach (var pin in ListPins(snapshot))
        {
            yield return (pin, null, true);
            if (!hasRequests || snapshot.Requests.CountFor(pin.Cid.Bytes) == 0)
                continue;
            using var requests = snapshot.Requests.ListFor(pin.Cid);
            while (requests.MoveNext())
            {
                var entry = snapshot.Requests.Find(requests.Id)!;
                if (PinningRequest.TryFromPin(entry, out var request) && !request!.KeepsContent())
                    continue;
                yield return (entry, pin, true);
                if (versions.TryGetValue(requests.Id, out var version))
                    yield return (versionLines[version.RecordCid], pin, false);
            }
        }
    }

    /// <summary>Lists the records that belong to no pin, each after those that it refers to.</summary>
    private static IEnumerable<Pin> ListLooseRecords(StateSnapshot snapshot, List<Pin> records)
    {
        if (records.Exists(static record => AccessRecordCodec.IsClosing(record) || AccessRecordCodec.ReadKey(record) is not null))
            yield return AccessRecordCodec.CreateClosingPin();
        var others = OmitEndedAccess(snapshot, records)
            .Where(static record => !AccessRecordCodec.IsClosing(record) && SiteRecordCodec.ReadVersion(record) is null);

        // A suspension precedes its user, because it is restored only while that user is missing.
        var ordered = others.OrderBy(static record => AccessRecordCodec.ReadSuspension(record) is null).ThenByDescending(IsReferredTo);
        foreach (var record in ordered)
            yield return record;

        if (snapshot.Requests.Totals.Unpinned > 0)
        {
            using var requests = snapshot.Requests.List();
            while (requests.MoveNext())
            {
                var entry = PinRecord.Read(requests.Record);
                if (!PinningRequest.TryFromPin(entry, out var request) || !IsPinned(request))
                    yield return entry;
            }
        }

        foreach (var record in records)
        {
            if (SiteRecordCodec.ReadVersion(record) is { } version && !IsPinned(snapshot.Requests.FindRequest(version.Id)))
                yield return record;
        }

        bool IsPinned(PinningRequest? request) => request is not null && snapshot.Find(request.HeldCid) is not null;

        static bool IsReferredTo(Pin record) => SiteRecordCodec.IsSite(record.Cid) || AccessRecordCodec.ReadUser(record) is not null
            || FolderRecordCodec.ReadLimits(record) is not null || AccessRecordCodec.ReadRevocation(record) is not null;
    }

    /// <summary>Leaves out the keys and users that have ended, because their restore would undo that.</summary>
    private static IEnumerable<Pin> OmitEndedAccess(StateSnapshot snapshot, List<Pin> records)
    {
        var state = new AccessState();
        state.Load(records);
        var revokedHere = PendingRevocationRows.ReadIds(snapshot.Database, snapshot);
        return records.Where(record => !IsVoid(record)).Select(record => PendingRevocationRows.Apply(revokedHere, record));

        bool IsVoid(Pin record) => AccessRecordCodec.ReadKey(record) is { } key
            ? state.Current.VoidKeys.Contains(key)
            : AccessRecordCodec.ReadUser(record) is { } user && state.Current.FindRemoval(user) is not null;
    }

    /// <summary>Lists the pins. A replaced version comes after its successor, because its request ends as soon as it has none.</summary>
    private static IEnumerable<Pin> ListPins(StateSnapshot snapshot)
    {
        var replaced = snapshot.Requests.ListReplaced().Reverse().Select(request => snapshot.Find(request.HeldCid))
            .OfType<Pin>().Where(static pin => pin.Type == PinType.Data).DistinctBy(static pin => pin.Cid).ToList();
        var late = replaced.Select(static pin => pin.Cid).ToHashSet();
        return ListPins(snapshot, PinType.Data | PinType.Shard | PinType.Bad).Where(pin => !late.Contains(pin.Cid))
            .Concat(replaced).Concat(ListPins(snapshot, PinType.ClusterDag)).Concat(ListPins(snapshot, PinType.Meta));
    }

    private static IEnumerable<Pin> ListPins(StateSnapshot snapshot, PinType types)
    {
        using var pins = snapshot.List(new PinFilter { Types = types, OmitsPieces = true });
        while (pins.MoveNext())
        {
            if (pins.Current is var pin && !SystemRecordKinds.IsRecord(pin.Cid.Bytes))
                yield return pin;
        }
    }

    /// <summary>Reads the records of which a peer keeps all in memory anyway, except jobs.</summary>
    private static List<Pin> ReadCachedRecords(StateSnapshot snapshot)
    {
        // A release that did not know a kind has stored its records as pins.
        var records = ListMetaPins().Where(static pin => SystemRecordKinds.IsRecord(pin.Cid.Bytes)).ToDictionary(static pin => pin.Cid);
        foreach (var kind in SystemRecordKinds.All.Where(static kind => kind is not RequestKind))
        {
            var prefix = CursorRange.Prefix(new KeyBuilder().Begin(snapshot.Totals.Generation, kind.Rows).Span);
            using var rows = snapshot.Database.CreateCursor(prefix, snapshot.Native, fillCache: false);
            while (rows.MoveNext())
            {
                var record = PinRecord.Read(rows.Value);
                records[record.Cid] = record;
            }
        }

        return [.. records.Values.Where(static record => !ClusterJob.IsReserved(record.Cid))];

        IEnumerable<Pin> ListMetaPins()
        {
            using var pins = snapshot.List(new PinFilter { Types = PinType.Meta });
            while (pins.MoveNext())
                yield return pins.Current;
        }
    }
}
