namespace Cluster.Tracker.Operations;

// Pins of other peers have no rows. The IPFS daemon may have one all the same, from an add or by hand. Occasional changes therefore
// cost a request each. For all beyond that rate, one search through the IPFS daemon's own pins does the same.
public sealed partial class OperationTracker
{
    /// <summary>Maximum number of such requests at once.</summary>
    internal const int MaxSingleRequests = 256;

    private static readonly TimeSpan SingleRequestInterval = TimeSpan.FromMilliseconds(100);

    private DateTimeOffset _singleRequestsUntil;
    private ulong? _uncheckedSinceSearch;

    /// <summary>Notes that the IPFS daemon may have the CIDs of changes from a number on, although they have no rows.</summary>
    public void NoteUnchecked(ulong sequence)
    {
        _uncheckedSinceSearch = Math.Min(sequence, _uncheckedSinceSearch ?? sequence);
        index.Omissions = index.Omissions with { UncheckedFrom = Math.Min(sequence, index.Omissions.UncheckedFrom ?? sequence) };
    }

    /// <summary>Notes that a pin of other peers got neither a row nor a check.</summary>
    public void NoteOmitted(ulong sequence)
    {
        index.Omissions = index.Omissions with { HasAny = true };
        NoteUnchecked(sequence);
    }

    /// <summary>Begins a search, before the IPFS daemon lists its pins. Returns the first change to cover; null if none is due.</summary>
    public ulong? BeginSearch()
    {
        _uncheckedSinceSearch = null;
        return InSnapshot || !index.Omissions.HasAny ? null : index.Omissions.UncheckedFrom;
    }

    /// <summary>Handles a pin of other peers that the search has found. It is checked, because the listing may be outdated.</summary>
    public void Found(PinsetEntry entry, DateTimeOffset now)
    {
        if (index.TryGet(entry.Cid, out _))
            return;
        QueueLookup(null, Row(entry, null, TrackedPinState.Remote, now) with { NeededVersions = [] }, now);
        StartNext(now);
    }

    /// <summary>Ends a search. The changes up to its last lookup in the pinset must have been handled.</summary>
    public void CompleteSearch() => index.Omissions = index.Omissions with { UncheckedFrom = _uncheckedSinceSearch };

    private bool TryAcquireSingleRequest(DateTimeOffset now)
    {
        if (_singleRequestsUntil - now >= MaxSingleRequests * SingleRequestInterval)
            return false;
        _singleRequestsUntil = (_singleRequestsUntil > now ? _singleRequestsUntil : now) + SingleRequestInterval;
        return true;
    }

    /// <summary>Stores a row, or drops it if it says no more than the pinset.</summary>
    internal void StoreOrOmit(TrackedPin? before, TrackedPin row)
    {
        var isOmitted = row is { State: TrackedPinState.Remote, MayBePinned: false, NeededVersions: [] };
        if (isOmitted)
            index.Omissions = index.Omissions with { HasAny = true };
        index.Replace(before, isOmitted ? null : row);
    }
}
