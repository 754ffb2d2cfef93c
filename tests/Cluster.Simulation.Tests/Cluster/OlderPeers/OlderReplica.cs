using System.Runtime.CompilerServices;
using Cluster.Consensus.CrdtReplication;
using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Crdt;
using Ipld;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The replicated set of a machine as v1.1.6 sees it: the highest addition wins, and our fields are unknown.</summary>
internal readonly struct OlderReplica(Machine machine)
{
    private CrdtStoreReader Set => new(machine.Replica!.State);

    /// <summary>Returns a text that differs for each write that wins; empty without a pin.</summary>
    public string GetVersion(Content content)
    {
        var key = CrdtPinEntry.FromCid(content.Root.Cid);
        return MerkleCrdt.Get(Set, key) is { } value ? $"{MerkleCrdt.GetPriority(Set, key)} {Convert.ToBase64String(value)}" : "";
    }

    public Pin? Find(Cid cid)
    {
        if (MerkleCrdt.Get(Set, CrdtPinEntry.FromCid(cid)) is not { } value)
            return null;
        var read = PinProtobuf.Parse(value);
        return new()
        {
            Cid = cid,
            Type = read.Type,
            Allocations = read.Allocations,
            MaxDepth = read.MaxDepth,
            Reference = read.Reference,
            Timestamp = read.Timestamp,
            Options = read.Options,
        };
    }

    public Task PutAsync(Pin pin) => WriteAsync(nodes => nodes.Put(CrdtPinEntry.FromCid(pin.Cid), PinProtobuf.ToBytes(pin)));

    public Task RemoveAsync(Cid cid) => WriteAsync(nodes => nodes.Remove(CrdtPinEntry.FromCid(cid)));

    // A commit of the product would treat the mark of requests in its own way.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_writer")]
    private static extern ref CrdtWriter GetWriter(CrdtConsensus consensus);

    private Task WriteAsync(Action<DagNodeWriter> write) => GetWriter((CrdtConsensus)machine.Replica!).RunAsync(
        (core, set, output) =>
        {
            var nodes = new DagNodeWriter(core, set, output);
            write(nodes);
            nodes.Flush();
        },
        machine.Process!.Killed);
}
