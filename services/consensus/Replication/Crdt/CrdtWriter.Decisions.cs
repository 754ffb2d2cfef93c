using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Records;
using Crdt;
using Ipld;

namespace Cluster.Consensus.CrdtReplication;

/// <content>Writes that depend on the pinset. They are decided after the merges, pins and unpins of their transaction.</content>
internal sealed partial class CrdtWriter
{
    private void Settle(List<StateOperation> operations, LocalWrite write)
    {
        foreach (var operation in operations)
        {
            write.Pins.Requests.Touch(operation.Cid);
            if (!write.Pins.Requests.TrySettle(operation.Cid, operation.Time, out var pin))
                continue;
            if (pin is null)
                write.Nodes.Remove(CrdtPinEntry.FromCid(operation.Cid));
            else
                write.Nodes.Put(CrdtPinEntry.FromCid(operation.Cid), PinProtobuf.ToBytes(pin));
        }

        Project(write);
    }

    private void Reallocate(List<AllocationChange> changes, LocalWrite write)
    {
        var unflushed = new HashSet<Cid>();
        foreach (var change in changes)
        {
            if (unflushed.Contains(change.Cid))
            {
                write.Nodes.Flush();
                unflushed.Clear();
            }

            if (write.Automatic.TryReallocate(change, write.Nodes))
                unflushed.Add(change.Cid);
        }

        Project(write);
    }

    private void Correct(LocalWrite write)
    {
        if (_corrector.IsDue(_core) && _corrector.CorrectPage(_core, write.Set, write.Nodes) is > 0 and var count)
        {
            CrdtLog.Correcting(_logger, count);
            Project(write);
        }

        // Afterwards: a pass reads committed rows only.
        if (write.Automatic.FoundConflict)
            _corrector.OnConflictFound();
    }

    /// <summary>Applies all that was written to the set so far to the pinset.</summary>
    private void Project(LocalWrite write)
    {
        write.Nodes.Flush();
        write.Automatic.Resolve(write.Output, write.ProjectedChanges);
        _projection.Add(write.Output.Changes, write.ProjectedChanges);
        write.ProjectedChanges = write.Output.Changes.Count;
        _projection.ApplyTo(write.Pins, (key, error) => CrdtLog.UnreadableEntry(_logger, key, error), _applied);
    }

    private sealed record LocalWrite(
        PinTransaction Pins, CrdtTransaction Set, AutomaticWrites Automatic, DagNodeWriter Nodes, CrdtOutput Output)
    {
        public int ProjectedChanges { get; set; } = Output.Changes.Count;
    }
}
