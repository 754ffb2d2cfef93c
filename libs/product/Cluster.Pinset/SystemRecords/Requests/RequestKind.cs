using Cluster.Model.PinningService;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Requests of the Pinning Service API as a kind of system record.</summary>
internal sealed class RequestKind : ISystemRecordKind
{
    public byte Rows => RequestKeys.Requests;

    public bool IsRecord(ReadOnlySpan<byte> cid) => PinningRequestId.IsEntry(cid);

    public void Open(PinStore store) => store.Requests.Load();

    public ISystemRecordWriter CreateWriter(PinStore store, PinTransaction transaction) => new RequestWriter(store, transaction);

    public ISystemRecordLoader CreateLoader(Database database, WriteBatch batch, byte generation) =>
        new RequestLoader(database, batch, generation);
}
