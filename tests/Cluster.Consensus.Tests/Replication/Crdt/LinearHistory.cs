using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;

namespace Cluster.Consensus.Tests.CrdtReplication;

/// <summary>Creates histories with one pin per node, as sequential requests do.</summary>
internal static class LinearHistory
{
    /// <summary>Adds nodes, each linked to the one before, to a state without other writers.</summary>
    public static void Write(PinStore state, int first, int count)
    {
        using var transaction = state.Begin();
        var set = new CrdtTransaction(state.Database, transaction.Batch, transaction.DagKeyPrefix);
        var core = MerkleCrdt.Open(set);
        var projection = new PinProjection();
        for (var i = first; i < first + count; i++)
        {
            var output = new CrdtOutput();
            var node = new DagNodeWriter(core, set, output);
            var pin = CrdtTestPeer.Pin(i);
            node.Put(CrdtPinEntry.FromCid(pin.Cid), PinProtobuf.ToBytes(pin));
            node.Flush();
            projection.Add(output.Changes);
        }

        projection.ApplyTo(transaction, (key, error) => Assert.Fail($"{key}: {error}"));
        transaction.Commit(Durability.Buffered);
    }
}
