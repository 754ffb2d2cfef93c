using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Journal;
using Cluster.Pinset.SystemRecords;
using Crdt;
using Ipld;

namespace Cluster.Consensus.CrdtReplication;

/// <content>Writes that depend on the pinset. They are decided after the merges, pins and unpins of their transaction.</content>
internal sealed partial class CrdtWriter
{
    private volatile BlockId[] _missingAfterWrite = [];

    internal required MissingNodeTimer MissingNodes { get; init; }

    /// <summary>Returns whether a missing node may still arrive. Thread-safe.</summary>
    /// <remarks>
    /// A write reaches the database before the records in memory, such as the sites. The database therefore shows a new gap in time, but
    /// a gap is closed only when that write has ended.
    /// </remarks>
    internal bool AwaitsMissingNodes()
    {
        var missing = MissingLink.ReadAll(_reader).Select(static link => link.Node.Id).ToHashSet();
        missing.UnionWith(_missingAfterWrite);
        return MissingNodes.IsAnyAwaited(missing);
    }

    private static string GetNote(StateOperation removal) => KeyAttribution.CreateNote(removal.Remover, removal.KeyId);

    /// <summary>
    /// Joins a write with a claim that has arrived since its plan. The set would not keep both, because a node has one value for a key and
    /// may remove the earlier additions. Returns null if the operation stays as it is.
    /// </summary>
    /// <param name="operation">The next operation of the transaction.</param>
    /// <param name="claims">The claims that its earlier operations have left, where null stands for none.</param>
    /// <param name="pins">The pinset, with the merges of the transaction.</param>
    private static StateOperation? Join(StateOperation operation, Dictionary<Cid, Pin?> claims, PinTransaction pins)
    {
        if (operation.Kind is not (StateOperationKind.Pin or StateOperationKind.Unpin))
            return null;
        var pin = operation.Pin;
        if (operation.Join != ClaimJoin.None)
        {
            if (!claims.TryGetValue(operation.Cid, out var present) && pins.Find(operation.Cid) is { } shown)
                present = ClaimRule.GetOwn(shown);
            pin = JoinRule.Join(pin!, operation.Join, present);
        }

        claims[operation.Cid] = pin is null ? null : ClaimRule.ReadOwn(pin);
        return ReferenceEquals(pin, operation.Pin) ? null : operation with { Pin = pin };
    }

    /// <summary>Writes the strengthenings into the open node, which has their requests. The pinset must show the merges already.</summary>
    private static void Strengthen(IReadOnlyList<CommitRequest> requests, LocalWrite write)
    {
        var operations = requests.SelectMany(request => request.Operations).ToArray();
        var written = new Dictionary<Cid, (Pin? Pin, bool IsPlain)>();
        foreach (var (kind, cid, pin) in operations)
        {
            if (kind is StateOperationKind.Pin or StateOperationKind.Unpin && !SystemRecordKinds.IsRecord(cid.Bytes))
                written[cid] = (pin, IsPlain: pin is not null);
        }

        foreach (var strengthening in operations.Where(each => each is { Kind: StateOperationKind.Strengthen, OnlyRelabels: false }))
        {
            var (_, cid, planned) = strengthening;

            // A node has one value for a key. An administrator's pin in it protects the request as well as a strengthening would.
            var (present, isPlain) = written.TryGetValue(cid, out var earlier) ? earlier : (write.Pins.Find(cid), false);
            if (isPlain)
                continue;
            var pin = ClaimRule.Strengthen(present, planned!);
            written[cid] = (pin, IsPlain: false);
            var keyId = pin.Author == planned!.Author ? strengthening.KeyId : null;
            var value = KeyAttribution.AddToValue(StrengtheningCodec.Write(pin), keyId);
            write.Automatic.Put(CrdtPinEntry.FromCid(cid), value, write.Nodes);
        }
    }

    /// <summary>Carries out conditional operations in order. They share a node until one depends on the result of another.</summary>
    private void Decide(List<StateOperation> operations, LocalWrite write)
    {
        var unprojected = new HashSet<Cid>();
        var hasFailures = false;
        foreach (var operation in operations)
        {
            // The failure of a request can leave its content without a claim.
            var isFailure = operation.Kind == StateOperationKind.FailRequest;
            if (unprojected.Contains(operation.Cid) || (hasFailures && !isFailure))
            {
                Project(write);
                unprojected.Clear();
            }

            hasFailures = isFailure;
            var decision = ConditionalWrite.Decide(write.Pins, operation);
            if (decision == default || MustWaitForMerge(operation.Kind) || (decision.Removes && MayLackClaim(operation.Cid, write)))
                continue;
            if (decision.Written is { } pin)
                write.Automatic.TryRewrite(pin, write.Nodes);
            else
                Remove(operation, write);
            unprojected.Add(operation.Cid);
        }

        Project(write);
    }

    /// <summary>
    /// Returns whether the pinset is too incomplete for an operation, because a pin may have arrived before its claims. The content then
    /// stays unreviewed or expired, and a worker tries again.
    /// </summary>
    private bool MustWaitForMerge(StateOperationKind kind) =>
        kind is StateOperationKind.Recompute or StateOperationKind.Review or StateOperationKind.Expire && _core.IsCatchingUp;

    /// <summary>
    /// Returns whether a request for a content may be in a node that could not be fetched. Its hold normally survives the removal of the
    /// pin. But with a bounded history a later write replaces that strengthening, and an expiry also removes the base of an automatic
    /// write.
    /// </summary>
    private bool MayLackClaim(Cid cid, LocalWrite write) => _core.Missing.Count > 0
        && write.Automatic.LacksEarlierWrite(CrdtPinEntry.FromCid(cid)) && MissingNodes.IsAnyAwaited(_core.Missing);

    private void Remove(StateOperation operation, LocalWrite write)
    {
        var key = CrdtPinEntry.FromCid(operation.Cid);
        if (operation.Kind == StateOperationKind.Expire)
        {
            write.Automatic.Unpin(key, _core, write.Nodes);
            _removals.ApplyLocalRemoval(key, write.Output.Changes);
        }
        else
        {
            write.Nodes.Remove(key, GetNote(operation));
        }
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
        _projection.ApplyTo(write.Pins, (key, error) => CrdtLog.UnreadableEntry(_logger, key, error), write.Automatic, _applied);
    }

    private sealed record LocalWrite(
        PinTransaction Pins, CrdtTransaction Set, AutomaticWrites Automatic, DagNodeWriter Nodes, CrdtOutput Output)
    {
        public int ProjectedChanges { get; set; } = Output.Changes.Count;
    }
}
