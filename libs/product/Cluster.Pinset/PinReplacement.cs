using System.Buffers.Binary;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Journal;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset;

/// <summary>
/// Replaces the pinset. The new one is written beside the present one, in the other generation of keys, and activated by one synced write: a crash
/// before leaves the old one complete. Of several pins with one CID the last one counts. Changes committed meanwhile belong to the old state and are
/// removed with it. Only one replacement at a time; not thread-safe.
/// </summary>
public sealed partial class PinReplacement : IDisposable
{
    // The numbers of the new state begin beyond all that the old one can reach until the end: numbers only grow.
    internal const ulong SequenceGap = 1UL << 32;

    private readonly PinStore _store;
    private readonly WriteBatch _batch = new();
    private readonly IndexWriter _indexes;
    private readonly ISystemRecordLoader[] _systemRecords;
    private readonly KeyBuilder _key = new();
    private readonly HashSet<Cid> _inBatch = [];
    private readonly StateMetadata _before;
    private readonly StateMetadata _after;
    private readonly ulong[] _counts = new ulong[5];
    private ulong _sequence;
    private bool _finished;
    private bool _disposed;

    internal PinReplacement(PinStore store)
    {
        _store = store;
        _indexes = new IndexWriter(_batch);
        if (!store.TryReserveReplacement())
        {
            _batch.Dispose();
            throw new InvalidOperationException("another import is in progress");
        }

        try
        {
            _before = store.Totals;
            _after = StateMetadata.CreateEmpty((byte)(_before.Generation ^ 1), _before.Sequence + SequenceGap);
            _sequence = _after.Sequence;
            _systemRecords = Array.ConvertAll(SystemRecordKinds.All, kind => kind.CreateLoader(store.Database, _batch, _after.Generation));
            Clear(_after.Generation);
        }
        catch
        {
            _batch.Dispose();
            store.ReleaseReplacement();
            throw;
        }
    }

    /// <summary>First byte of the keys that belong to the new state; see <see cref="PinStore.DagKeyPrefix"/>.</summary>
    public byte DagKeyPrefix => PinStore.GetDagKeyPrefix(_after.Generation);

    /// <summary>Pins so far.</summary>
    public ulong Count
    {
        get
        {
            ulong sum = 0;
            foreach (var count in _counts)
                sum += count;
            return sum;
        }
    }

    /// <summary>Adds a pin to the new state.</summary>
    public void Add(Pin pin)
    {
        if (!pin.Cid.IsDefined)
            throw new ArgumentException("a pin without a CID", nameof(pin));
        if (_inBatch.Contains(pin.Cid))
            Write(Durability.Buffered);
        Stage(pin);
        _inBatch.Add(pin.Cid);
        WriteIfFull();
    }

    /// <summary>Makes the new state the present one, durably.</summary>
    public void Finish() => Finish(_after.Epoch, removals: 0);

    private void Finish(ReadOnlyMemory<byte> epoch, ulong removals)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        Write(Durability.Buffered);
        foreach (var records in _systemRecords)
            records.Finish();
        var totals = new StateMetadata(_after.Generation, epoch, _sequence, _after.CompactedThrough, removals, _counts);
        var bytes = new byte[StateMetadata.Size];
        totals.Write(bytes);
        _batch.Put(StateKeys.Totals, bytes);
        lock (_store.WriteLock)
        {
            var journaled = _store.Journal.Stage(_batch, new JournalEntry(JournalKind.Replaced, default));
            Write(Durability.Synced);
            _finished = true;
            _store.Restart(totals);
            _store.Journal.Publish(journaled);
            ClaimMigration.Run(_store);
        }

        Clear(_before.Generation);
    }

    /// <summary>Discards an unfinished replacement.</summary>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        try
        {
            if (!_finished)
                Clear(_after.Generation);
        }
        finally
        {
            _batch.Dispose();
            _store.ReleaseReplacement();
        }
    }

    private void Stage(Pin pin)
    {
        foreach (var records in _systemRecords)
        {
            if (records.TryAdd(pin))
                return;
        }

        RemoveEarlier(pin.Cid);
        WriteRows(pin, _batch, _batch, _batch);
        foreach (var records in _systemRecords)
            records.OnPinAdded(pin);
    }

    private void WriteRows(Pin pin, IRowWriter pins, IRowWriter log, IRowWriter indexes)
    {
        var record = PinRecord.ToBytes(pin);
        var number = ++_sequence;
        var value = new byte[record.Length + 8];
        BinaryPrimitives.WriteUInt64LittleEndian(value, number);
        record.CopyTo(value.AsSpan(8));
        pins.Put(_key.Begin(_after.Generation, StateKeys.Pins).Add(pin.Cid.Bytes).Span, value);
        log.Put(_key.Begin(_after.Generation, StateKeys.Puts).AddNumber(number).Span, pin.Cid.Bytes);
        _indexes.Add(_after.Generation, new PinRecordView(record), indexes);
        _counts[pin.Type.ToStoredIndex()]++;
    }

    private void WriteIfFull()
    {
        if (_batch.SizeInBytes > _store.Options.ReplacementBatchBytes)
            Write(Durability.Buffered);
    }

    private void RemoveEarlier(Cid cid)
    {
        using var value = _store.Database.Get(_key.Begin(_after.Generation, StateKeys.Pins).Add(cid.Bytes).Span);
        if (!value.Found)
            return;
        var view = new PinRecordView(value.Span[8..]);
        _indexes.Remove(_after.Generation, view);
        _batch.Delete(_key.Begin(_after.Generation, StateKeys.Puts).AddNumber(PinStore.SequenceOf(value.Span)).Span);
        _counts[view.Type.ToStoredIndex()]--;
    }

    private void Clear(byte generation)
    {
        _batch.Clear();
        _batch.DeletePrefix([(byte)(StateKeys.Generation0 + generation)]);
        _batch.DeletePrefix([PinStore.GetDagKeyPrefix(generation)]);
        Write(Durability.Buffered);
    }

    private void Write(Durability durability)
    {
        _store.Database.Write(_batch, durability);
        _batch.Clear();
        _inBatch.Clear();
    }
}
