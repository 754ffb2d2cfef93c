using Cluster.Consensus.Replication;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Plans the writes that keep <see cref="LabelRule"/> true when a user's request changes or ends.</summary>
internal static class LabelPlanner
{
    /// <summary>Returns the writes to append to a commit. Most commits need none, and cost a read for each content.</summary>
    public static List<StateOperation> Plan(PinStore state, IReadOnlyList<StateOperation> operations)
    {
        HashSet<Cid>? contents = null;
        for (var i = 0; i < operations.Count; i++)
        {
            // A content whose only request ends leaves the pinset.
            var (kind, cid, _) = operations[i];
            if (kind is StateOperationKind.Strengthen or StateOperationKind.Review
                && state.Requests.GetTally(cid).Count > (kind == StateOperationKind.Review ? 1 : 0))
            {
                (contents ??= []).Add(cid);
            }
        }

        return contents is null ? [] : Plan(state, operations, contents);
    }

    /// <summary>Returns the operations of a commit together with the changes of labels that follow from them.</summary>
    public static async ValueTask<IReadOnlyList<StateOperation>> AppendAsync(
        IConsensus consensus, IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken) =>
        Plan(consensus.State, operations) is [_, ..] labels
        && await consensus.SupportsAsync(StateOperationKind.Strengthen, cancellationToken)
            ? [.. operations, .. labels]
            : operations;

    private static List<StateOperation> Plan(PinStore state, IReadOnlyList<StateOperation> operations, HashSet<Cid> contents)
    {
        using var snapshot = state.CreateSnapshot();
        var changes = new Dictionary<PinningRequestId, PinningRequest?>();
        foreach (var (kind, cid, entry) in operations)
        {
            if (PinningRequestId.TryFromEntry(cid.Bytes, out var id))
                changes[id] = entry is not null && PinningRequest.TryFromPin(entry, out var request) ? request : null;
            else if (kind is StateOperationKind.Pin or StateOperationKind.Unpin)
                contents.Remove(cid); // An administrator's write comes first, and the strengthening must not undo an unpin.
        }

        var before = changes.Keys.Select(id => snapshot.Requests.FindRequest(id)).Where(static request => request is { Owner.Length: > 0 });
        contents.IntersectWith(before.Select(static request => request!.HeldCid));
        var written = changes.Values.OfType<PinningRequest>().ToLookup(static request => request.HeldCid);
        var labels = new List<StateOperation>();
        foreach (var pin in contents.Select(snapshot.Find).OfType<Model.Pin>())
        {
            var kept = snapshot.Requests.ListAll(pin.Cid).Where(request => !changes.ContainsKey(request.Id));

            // A user who renames the pin goes on naming it.
            var own = written[pin.Cid].ToLookup(request => request.Owner == pin.Author);
            if (LabelRule.Relabel(pin, own[true].Concat(kept).Concat(own[false])) is { } relabeled)
                labels.Add(StateOperation.Relabel(relabeled));
        }

        return labels;
    }
}
