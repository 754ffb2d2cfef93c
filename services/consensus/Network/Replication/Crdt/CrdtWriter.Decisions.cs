using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Crdt;
using Ipld;

namespace Cluster.Consensus.CrdtReplication;

/// <content>Writes that depend on the pinset. They are decided after the merges, pins and unpins of their transaction.</content>
internal sealed partial class CrdtWriter
{
    /// <summary>Writes the holds into the open node, which has their requests. The pinset must show the merges already.</summary>
    private static void Hold(IReadOnlyList<CommitRequest> requests, LocalWrite write)
    {
        var operations = requests.SelectMany(request => request.Operations).ToArray();
        var written = new Dictionary<Cid, (Pin? Pin, bool IsHold)>();
        foreach (var (kind, cid, pin) in operations)
        {
            if (kind is StateOperationKind.Pin or StateOperationKind.Unpin && !SystemRecordKinds.IsRecord(cid.Bytes))
                written[cid] = (pin, IsHold: pin is null);
        }

        foreach (var (_, cid, wanted) in operations.Where(operation => operation.Kind == StateOperationKind.Hold))
        {
            // A node has one value for a key: if that stands for an administrator's pin too, it keeps that rank.
            var (present, isHold) = written.TryGetValue(cid, out var earlier) ? earlier : (write.Pins.Find(cid), true);
            var pin = HoldRule.Merge(present, wanted!);
            written[cid] = (pin, isHold);
            write.Automatic.Put(CrdtPinEntry.FromCid(cid), isHold ? HoldCodec.Write(pin) : PinProtobuf.ToBytes(pin), write.Nodes);
        }
    }

    private void Settle(List<StateOperation> operations, LocalWrite write)
    {
        foreach (var operation in operations)
        {
            write.Pins.Requests.Touch(operation.Cid);

            // A state that is merged in part may have brought a pin without its requests. The content stays unsettled.
            if (_core.IsMergingState || _core.IsExpectingState)
                continue;
            if (!write.Pins.Requests.TrySettle(operation.Cid, operation.Time, out var pin))
                continue;
            var key = CrdtPinEntry.FromCid(operation.Cid);
            if (pin is null)
                write.Nodes.Remove(key, operation.Remover ?? string.Empty);
            else if (write.Automatic.GetVisible(key) is not null) // else its removal is deferred, and a write would undo that
                write.Automatic.Put(key, PinProtobuf.ToBytes(pin), write.Nodes);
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
