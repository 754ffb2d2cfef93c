using Cluster.Model;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Marks as a kind of system record. One that cannot be read is stored too, and has no effect.</summary>
internal sealed class MarkKind : ISystemRecordKind
{
    /// <summary>CID → record of the meta-pin.</summary>
    internal const byte RowKind = (byte)'k';

    public byte Rows => RowKind;

    public bool IsRecord(ReadOnlySpan<byte> cid) => cid.StartsWith(Mark.CidPrefix);

    public void Open(PinStore store) => store.Marks.Load(store);

    public ISystemRecordWriter CreateWriter(PinStore store, PinTransaction transaction) => new Writer(store, transaction);

    public ISystemRecordLoader CreateLoader(Database database, WriteBatch batch, byte generation, Action writeIfFull) =>
        new Loader(batch, generation);

    private static ReadOnlySpan<byte> GetKey(byte generation, Cid cid) => new KeyBuilder().Begin(generation, RowKind).Add(cid.Bytes).Span;

    private sealed class Writer(PinStore store, PinTransaction transaction) : ISystemRecordWriter
    {
        private bool _changed;

        public bool TryPut(Pin entry)
        {
            if (!Mark.IsReserved(entry.Cid))
                return false;

            // A version that knew no marks may have stored this one as a pin.
            transaction.Remove(entry.Cid);
            transaction.Batch.Put(GetKey(store.Totals.Generation, entry.Cid), PinRecord.ToBytes(entry));
            return _changed = true;
        }

        public bool TryRemove(Cid entry)
        {
            if (!Mark.IsReserved(entry))
                return false;
            transaction.Batch.Delete(GetKey(store.Totals.Generation, entry));
            return _changed = true;
        }

        public void OnPinChanged(Cid content, bool wasData, Pin? pin) => _changed |= pin is null && Mark.IsReserved(content);

        public void Prepare()
        {
        }

        public void Publish()
        {
            if (_changed)
                store.Marks.Load(store);
        }
    }

    private sealed class Loader(WriteBatch batch, byte generation) : ISystemRecordLoader
    {
        public bool TryAdd(Pin entry)
        {
            if (!Mark.IsReserved(entry.Cid))
                return false;
            batch.Put(GetKey(generation, entry.Cid), PinRecord.ToBytes(entry));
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
