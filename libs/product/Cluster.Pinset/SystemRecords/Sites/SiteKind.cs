using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// Sites, their versions and denials as a kind of system record. They are stored and loaded as a <see cref="CachedRecordKind"/> is, but a
/// commit hands only its own changes to <see cref="SiteState"/>.
/// </summary>
internal sealed class SiteKind : ISystemRecordKind
{
    private readonly CachedRecordKind _stored = new((byte)'S', SiteRecordCodec.CidPrefix, static (store, all) => store.Sites.Load(all));

    public byte Rows => _stored.Rows;

    public bool IsRecord(ReadOnlySpan<byte> cid) => _stored.IsRecord(cid);

    public void Open(PinStore store) => _stored.Open(store);

    public ISystemRecordWriter CreateWriter(PinStore store, PinTransaction transaction) => new Writer(this, store, transaction);

    public ISystemRecordLoader CreateLoader(Database database, WriteBatch batch, byte generation) =>
        _stored.CreateLoader(database, batch, generation);

    private sealed class Writer(SiteKind kind, PinStore store, PinTransaction transaction) : ISystemRecordWriter
    {
        private readonly Dictionary<Cid, Pin?> _records = [];
        private readonly HashSet<Cid> _contents = [];

        public bool TryPut(Pin entry)
        {
            if (!kind.IsRecord(entry.Cid.Bytes))
                return false;

            // A release that did not know the kind may have stored this one as a pin.
            transaction.RemovePin(entry.Cid);
            transaction.Batch.Put(GetKey(entry.Cid), PinRecord.ToBytes(entry));
            _records[entry.Cid] = entry;
            return true;
        }

        public bool TryRemove(Cid entry)
        {
            if (!kind.IsRecord(entry.Bytes))
                return false;
            transaction.Batch.Delete(GetKey(entry));
            _records[entry] = null;
            return true;
        }

        public void OnPinChanged(Cid content, bool wasData, Pin? pin)
        {
            if (pin is null && kind.IsRecord(content.Bytes))
                _records[content] = null;
            else if (store.Sites.HasVersionOf(content))
                _contents.Add(content);
        }

        public void Prepare()
        {
        }

        public void Publish()
        {
            var requests = transaction.Requests.Changes.Where(static each => IsOfSite(each.Value.After) || IsOfSite(each.Value.Before));
            if (_records.Count > 0 || _contents.Count > 0 || requests.Any())
                store.Sites.Apply(_records, _contents, [.. requests.Select(static each => each.Key)]);
        }

        private static bool IsOfSite(PinningRequest? request) => request is not null && SiteRecordCodec.IsSite(request.Parent);

        private ReadOnlySpan<byte> GetKey(Cid cid) => new KeyBuilder().Begin(store.Totals.Generation, kind.Rows).Add(cid.Bytes).Span;
    }
}
