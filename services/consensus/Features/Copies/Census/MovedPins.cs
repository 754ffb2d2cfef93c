using Cluster.Pinset;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Compares the allocations in two snapshots of the pinset.</summary>
internal static class MovedPins
{
    /// <summary>Returns the pins whose holders have changed and now include one of some peers. New pins and pieces are left out.</summary>
    public static IEnumerable<Cid> List(
        StateSnapshot before, StateSnapshot after, IReadOnlyCollection<PeerId> peers, CancellationToken cancellationToken)
    {
        var isSameEpoch = before.Totals.Epoch.Span.SequenceEqual(after.Totals.Epoch.Span);
        if (isSameEpoch && before.Totals.Sequence == after.Totals.Sequence)
            yield break;
        using var pins = after.List();
        while (pins.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if ((isSameEpoch && pins.Sequence <= before.Totals.Sequence) || after.Uploads.IsOnlyPiece(pins.Record))
                continue;
            var pin = pins.Current;
            var hasMoved = before.Find(pin.Cid) is { } old && !(old.Allocations ?? []).ToHashSet().SetEquals(pin.Allocations ?? []);
            if (hasMoved && !peers.All(pin.IsRemoteFor))
                yield return pin.Cid;
        }
    }
}
