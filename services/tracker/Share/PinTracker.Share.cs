using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Ipld;

namespace Cluster.Tracker;

// On a volunteer, a pin on all peers counts as allocated to others until the volunteer takes it.
public sealed partial class PinTracker
{
    internal bool IsVolunteer => Settings.Share is not null;

    /// <summary>Returns whether a row is allocated here only because the volunteer has chosen it.</summary>
    internal bool IsChosen(TrackedPin? row) => Settings.Share is { } share && row is { IsAllocated: true, MaxDepth: not 0 }
        && !PinInfo.Parser.ParseFrom(row.Details.Span).Allocations.Contains(share.Peer);

    /// <summary>Queues chosen pins. Returns false if the pinset has changed since their records were read.</summary>
    internal bool TryTakeChosen(StateGetResponse records, LocalPeer peer) => Apply((core, now) =>
    {
        if (core.InSnapshot || _index.Position.Sequence != records.Sequence || Changes.LastChange > records.Sequence)
            return false;
        foreach (var pin in records.Pins.Where(pin => pin.IsChoosable(peer.Id.Span)))
            core.Track(pin.ToPinsetEntry(pin.Cid.ToCid(), peer.Id.Span, isVolunteer: false), now);
        return true;
    });

    /// <summary>Gives a chosen pin up. Its copy is marked as spare.</summary>
    internal void DisplaceChosen(Cid cid) => ApplyInput(now => GiveUpChosen(cid, static _ => true, now));

    /// <summary>Gives a chosen pin up unless it has, or once had, a copy here.</summary>
    internal void StopChosenFetch(Cid cid) => ApplyInput(now => GiveUpChosen(cid, IsFirstFetch, now));

    private static bool IsFirstFetch(TrackedPin row) => !row.HasHadCopy;

    private void GiveUpChosen(Cid cid, Func<TrackedPin, bool> isSelected, DateTimeOffset now)
    {
        if (_core.InSnapshot || _core.View(cid).Pin is not { } row || !IsChosen(row) || !isSelected(row))
            return;
        var entry = new PinsetEntry
        {
            Cid = cid,
            ShouldBePinnedHere = false,
            Kind = row.Kind,
            MaxDepth = row.MaxDepth,
            PinUpdate = row.PinUpdate,
            Ancestry = row.Ancestry,
            Created = row.Created,
            Details = row.Details,
        };
        _core.Track(entry, now);
    }
}
