using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Cluster.Model;
using Cluster.Pinset.Changes;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Journal;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset;

/// <summary>
/// A change of the state in the making: any number of puts and removals that become visible and durable together. It sees its own
/// changes. Holds the writer's place until disposed of; on one thread.
/// </summary>
public sealed class PinTransaction : IDisposable
{
    private readonly PinStore _store;
    private readonly StateMetadata _before;
    private readonly ulong[] _counts;
    private readonly IndexWriter _indexes;
    private readonly ISystemRecordWriter[] _systemRecords;
    private readonly KeyBuilder _key = new();
    private readonly Dictionary<Cid, StagedChange> _staged = [];
    private readonly List<StateChange> _changes = [];
    private UpdateLogWriter? _updates;
    private AuditTrail? _audit;
    private byte[] _value = new byte[512];
    private ulong _sequence;
    private long _removals;
    private DateTimeOffset? _removedAt;
    private bool _disposed;

    internal PinTransaction(PinStore store)
    {
        _store = store;
        _store.WriteLock.Enter();
        _before = store.Totals;
        _counts = _before.CopyCounts();
        _sequence = _before.Sequence;
        _removals = (long)_before.Removals;
        Batch = new WriteBatch();
        _indexes = new IndexWriter(Batch);
        _systemRecords = Array.ConvertAll(SystemRecordKinds.All, kind => kind.CreateWriter(store, this));
        Requests = _systemRecords.OfType<RequestWriter>().First();
    }

    /// <summary>The batch, for what must become durable together with the state (a log position, CRDT heads).</summary>
    public WriteBatch Batch { get; }

    /// <summary>First byte of the keys in <see cref="Batch"/> that belong to the state; see <see cref="PinStore.DagKeyPrefix"/>.</summary>
    public byte DagKeyPrefix => PinStore.GetDagKeyPrefix(_before.Generation);

    /// <summary>Number of the last change made here, or of the last one before.</summary>
    public ulong Sequence => _sequence;

    /// <summary>The requests of the Pinning Service API as this transaction leaves them.</summary>
    public RequestWriter Requests { get; }

    /// <summary>
    /// Whether pins follow from their claims by <see cref="ClaimRule"/>. It is false in a Raft cluster until all members know that rule,
    /// and a pin is then what was last written.
    /// </summary>
    public bool ComputesPins { get; set; } = true;

    /// <summary>The ID of the key that the author of the following puts and removals has used. Only the journal records it.</summary>
    public string? KeyId { get; set; }

    /// <summary>The entries that the commit appends to the journal.</summary>
    internal List<JournalEntry> Events { get; } = [];

    private AuditTrail Audit => _audit ??= new(_store, Events);

    /// <summary>The pin of a CID as this transaction leaves it, or null.</summary>
    public Pin? Find(Cid cid)
    {
        if (_staged.TryGetValue(cid, out var staged))
            return staged.Record is null ? null : PinRecord.Read(staged.Record);
        var pin = _store.Find(cid);

        // A strengthening reads a content before it writes the pin and its request, which need not read it again.
        if (pin is null)
            _staged[cid] = default;
        return pin;
    }

    /// <summary>Writes a system record, or a plain pin, which replaces the administrator's claim for its CID. Gives its number.</summary>
    public ulong Put(Pin pin) => TryPutSystemRecord(pin) ? _sequence : Write(pin, ClaimRule.ReadOwn(pin), isPlain: true);

    /// <summary>
    /// Writes a strengthening or an automatic write. Neither is a claim, so the administrator's claim is given beside it.
    /// </summary>
    public ulong Put(Pin stored, Pin? own) => TryPutSystemRecord(stored) ? _sequence : Write(stored, own, isPlain: false);

    /// <summary>Writes as <see cref="Put(Pin, Pin?)"/> does, unless nothing would change. Returns whether it has written.</summary>
    public bool PutIfChanged(Pin stored, Pin? own)
    {
        var isUnchanged = Find(stored.Cid) is { } present
            ? PinRecord.ToBytes(present).AsSpan().SequenceEqual(PinRecord.ToBytes(ClaimRule.Compute(stored, own, Requests.GetTally(stored.Cid))))
            : Requests.Contains(stored);
        if (!isUnchanged)
            Put(stored, own);
        return !isUnchanged;
    }

    /// <summary>Removes a pin; returns false if the CID is not in the pinset.</summary>
    public bool Remove(Cid cid, string? remover = null)
    {
        if (AuditTrail.Covers(cid))
            Audit.OnRemove(cid, remover, KeyId);
        return RemovePin(cid, remover) || RemoveSystemRecord(cid, remover);
    }

    /// <summary>Removes what is stored as a pin, and no system record.</summary>
    internal bool RemovePin(Cid cid, string? remover = null)
    {
        if (!RemoveOld(cid, staysUpdate: false, out var record))
            return false;
        _indexes.Remove(_before.Generation, new PinRecordView(record));
        if (remover is not null)
            record = PinRecord.WithRemover(record, remover);
        var number = ++_sequence;
        var generation = _before.Generation;
        Batch.Delete(_key.Begin(generation, StateKeys.Pins).Add(cid.Bytes).Span);
        Batch.Put(_key.Begin(generation, StateKeys.Removals).AddNumber(number).Span, record);
        _store.History.Add(Batch, cid.Bytes, record, _removedAt ??= _store.Options.TimeProvider.GetUtcNow());
        _removals++;
        _staged[cid] = new StagedChange(number, null);
        _changes.Add(new StateChange(number, ChangeKind.Removed, record));
        if (!PinRecordView.IsPiece(record))
            Events.Add(new JournalEntry(JournalKind.Removed, KeyAttribution.AddToRecord(record, KeyId)) { Sequence = number });
        NotifyPinChanged(cid, CanBeRequested(record), null);
        return true;
    }

    /// <summary>Writes everything as one and publishes it. Gives the number of the last change.</summary>
    public ulong Commit(Durability durability)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        var forgotten = _before.CompactedThrough;
        if (_removals > 2L * _store.Options.MaxRemovals)
            forgotten = ForgetRemovals(forgotten);
        var totals = new StateMetadata(_before.Generation, _before.Epoch, _sequence, forgotten, (ulong)_removals, _counts);
        Span<byte> bytes = stackalloc byte[StateMetadata.Size];
        totals.Write(bytes);
        Batch.Put(StateKeys.Totals, bytes);
        foreach (var records in _systemRecords)
            records.Prepare();
        var journaled = _store.Journal.Stage(Batch, CollectionsMarshal.AsSpan(Events));
        _store.Database.Write(Batch, durability);
        _store.Journal.Publish(journaled);
        foreach (var records in _systemRecords)
            records.Publish();
        if (_changes.Count > 0)
            _store.Publish(totals, CollectionsMarshal.AsSpan(_changes));
        return _sequence;
    }

    /// <summary>Ends the transaction; uncommitted changes are discarded.</summary>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        Batch.Dispose();
        _store.WriteLock.Exit();
    }

    private static bool CanBeRequested(ReadOnlySpan<byte> record) => ClaimRule.CanBeRequested(new PinRecordView(record).Type);

    private bool TryPutSystemRecord(Pin pin)
    {
        if (!pin.Cid.IsDefined)
            throw new ArgumentException("a pin without a CID", nameof(pin));
        if (AuditTrail.Covers(pin.Cid))
            Audit.OnPut(pin, KeyId);
        foreach (var records in _systemRecords)
        {
            if (records.TryPut(pin))
                return true;
        }

        return false;
    }

    private ulong Write(Pin stored, Pin? own, bool isPlain)
    {
        var wasData = RemoveOld(stored.Cid, staysUpdate: (own ?? stored).Options.PinUpdate.IsDefined, out var old) && CanBeRequested(old);
        var pin = ComputesPins ? ClaimRule.Compute(stored, own, Requests.GetTally(stored.Cid, wasData)) : stored with { Basis = null };
        var record = PinRecord.ToBytes(pin);
        var number = ++_sequence;
        var generation = _before.Generation;
        var value = Value(number, record);
        Batch.Put(_key.Begin(generation, StateKeys.Pins).Add(pin.Cid.Bytes).Span, value);
        Batch.Put(_key.Begin(generation, StateKeys.Puts).AddNumber(number).Span, pin.Cid.Bytes);
        var view = new PinRecordView(record);
        if (old.Length == 0)
            _indexes.Add(generation, view, Batch);
        else
            _indexes.Replace(generation, new PinRecordView(old), view);
        _counts[pin.Type.ToStoredIndex()]++;
        _staged[pin.Cid] = new StagedChange(number, record);
        _changes.Add(new StateChange(number, ChangeKind.Put, record)
        {
            DropsHolder = view.DropsHolderOf(old),
            AddsHolder = view.AddsHolderTo(old),
        });
        if (PutClassifier.GetKind(old, record, isPlain) is { } kind && !PinRecordView.IsPiece(record))
        {
            // Beside an administrator's claim, the pin does not name the author of the write.
            var keyId = kind is JournalKind.Added or JournalKind.Updated && pin.Author == stored.Author ? KeyId : null;
            var body = kind == JournalKind.Moved ? HolderChange.CreateBody(old, record) : KeyAttribution.AddToRecord(record, keyId);
            Events.Add(new JournalEntry(kind, body) { Sequence = number });
        }

        NotifyPinChanged(pin.Cid, wasData, pin);
        return number;
    }

    private bool RemoveSystemRecord(Cid cid, string? remover) =>
        Requests.TryRemove(cid, remover) || Array.Exists(_systemRecords, records => records.TryRemove(cid));

    private void NotifyPinChanged(Cid cid, bool wasData, Pin? pin)
    {
        foreach (var records in _systemRecords)
            records.OnPinChanged(cid, wasData, pin);
    }

    private bool RemoveOld(Cid cid, bool staysUpdate, out byte[] record)
    {
        ulong number;
        if (_staged.TryGetValue(cid, out var staged))
        {
            record = staged.Record ?? [];
            number = staged.Number;
            if (staged.Record is null)
                return false;
        }
        else
        {
            using var value = _store.Database.Get(_key.Begin(_before.Generation, StateKeys.Pins).Add(cid.Bytes).Span);
            if (!value.Found)
            {
                record = [];
                return false;
            }

            number = PinStore.SequenceOf(value.Span);
            record = value.Span[8..].ToArray();
        }

        var view = new PinRecordView(record);
        if (view.IsUpdate)
            (_updates ??= new UpdateLogWriter(_store.Database, Batch, _before.Generation)).Supersede(cid, number, staysUpdate);
        else
            Batch.Delete(_key.Begin(_before.Generation, StateKeys.Puts).AddNumber(number).Span);
        _counts[view.Type.ToStoredIndex()]--;
        return true;
    }

    private ReadOnlySpan<byte> Value(ulong number, byte[] record)
    {
        if (_value.Length < record.Length + 8)
            _value = new byte[(record.Length + 8) * 2];
        BinaryPrimitives.WriteUInt64LittleEndian(_value, number);
        record.CopyTo(_value.AsSpan(8));
        return _value.AsSpan(0, record.Length + 8);
    }

    /// <summary>Drops the oldest removals so that the wanted number is left; pending ones and those of this very transaction stay.</summary>
    private ulong ForgetRemovals(ulong forgotten)
    {
        var surplus = _removals - _store.Options.MaxRemovals;
        var prefix = _key.Begin(_before.Generation, StateKeys.Removals).Span.ToArray();
        var (dropped, last) = (0L, 0UL);
        var limit = _removals > _store.Options.MaxPendingRemovals ? ulong.MaxValue : _store.Unpins.PendingAfter;
        if (limit <= forgotten)
            return forgotten;
        using var cursor = _store.Database.CreateCursor(CursorRange.Prefix(prefix), fillCache: false);
        while (dropped < surplus && cursor.MoveNext())
        {
            var number = BinaryPrimitives.ReadUInt64BigEndian(cursor.Key[2..]);
            last = Math.Min(number, limit);
            if (number > limit)
                break;
            dropped++;
        }

        if (dropped > 0)
            Batch.DeleteRange(prefix, _key.Begin(_before.Generation, StateKeys.Removals).AddNumber(last + 1).Span);
        _removals -= dropped;
        return Math.Max(forgotten, last);
    }

    private readonly record struct StagedChange(ulong Number, byte[]? Record);
}
