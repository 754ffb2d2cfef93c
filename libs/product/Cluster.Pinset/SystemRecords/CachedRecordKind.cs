using Cluster.Model;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>A kind of system record with so few records that all are kept in memory. One that cannot be read is stored too.</summary>
/// <param name="rows">Second byte of the keys: CID → record of the meta-pin.</param>
/// <param name="cidPrefix">Start of the CID of every record.</param>
/// <param name="load">Receives all records, at the start and after each change.</param>
internal sealed class CachedRecordKind(byte rows, byte[] cidPrefix, Action<PinStore, IReadOnlyList<Pin>> load) : ISystemRecordKind
{
    public byte Rows => rows;

    /// <summary>If set, it receives the changed records of each commit, with null for a removal, and nothing is loaded again.</summary>
    public Action<PinStore, IReadOnlyDictionary<Cid, Pin?>>? Apply { get; init; }

    public bool IsRecord(ReadOnlySpan<byte> cid) => cid.StartsWith(cidPrefix);

    public void Open(PinStore store)
    {
        var records = new Dictionary<Cid, Pin>();

        // A version that did not know the kind has stored its records as pins.
        foreach (var (kind, offset) in new[] { (rows, 0), (StateKeys.Pins, sizeof(ulong)) })
        {
            var prefix = new KeyBuilder().Begin(store.Totals.Generation, kind).Add(cidPrefix);
            using var cursor = store.Database.CreateCursor(CursorRange.Prefix(prefix.Span));
            while (cursor.MoveNext())
                records[Cid.FromBytes(cursor.Key[2..])] = PinRecord.Read(cursor.Value[offset..]);
        }

        load(store, [.. records.Values]);
    }

    public ISystemRecordWriter CreateWriter(PinStore store, PinTransaction transaction) => new Writer(this, store, transaction);

    public ISystemRecordLoader CreateLoader(Database database, WriteBatch batch, byte generation) => new Loader(this, batch, generation);

    private ReadOnlySpan<byte> GetKey(byte generation, Cid cid) => new KeyBuilder().Begin(generation, rows).Add(cid.Bytes).Span;

    private sealed class Writer(CachedRecordKind kind, PinStore store, PinTransaction transaction) : ISystemRecordWriter
    {
        private Dictionary<Cid, Pin?>? _changes;

        public bool TryPut(Pin entry)
        {
            if (!kind.IsRecord(entry.Cid.Bytes))
                return false;

            // A version that did not know the kind may have stored this one as a pin.
            transaction.RemovePin(entry.Cid);
            transaction.Batch.Put(kind.GetKey(store.Totals.Generation, entry.Cid), PinRecord.ToBytes(entry));
            (_changes ??= [])[entry.Cid] = entry;
            return true;
        }

        public bool TryRemove(Cid entry)
        {
            if (!kind.IsRecord(entry.Bytes))
                return false;
            transaction.Batch.Delete(kind.GetKey(store.Totals.Generation, entry));
            (_changes ??= [])[entry] = null;
            return true;
        }

        public void OnPinChanged(Cid content, bool wasData, Pin? pin)
        {
            if (pin is null && kind.IsRecord(content.Bytes))
                (_changes ??= [])[content] = null;
        }

        public void Prepare()
        {
        }

        public void Publish()
        {
            if (_changes is null)
                return;
            if (kind.Apply is { } apply)
                apply(store, _changes);
            else
                kind.Open(store);
        }
    }

    private sealed class Loader(CachedRecordKind kind, WriteBatch batch, byte generation) : ISystemRecordLoader
    {
        public bool TryAdd(Pin entry)
        {
            if (!kind.IsRecord(entry.Cid.Bytes))
                return false;
            batch.Put(kind.GetKey(generation, entry.Cid), PinRecord.ToBytes(entry));
            return true;
        }

        public void OnPinAdded(Pin pin)
        {
        }

        public void Finish()
        {
        }
    }
}
