namespace Cluster.Tracker.Operations;

/// <summary>
/// Keeps account of the pins of other peers, which have no rows. The IPFS daemon may have one all the same, from an add or by hand, so
/// occasional changes cost a request each. Beyond that rate, one search through its pins does the same. Not thread-safe.
/// </summary>
public sealed class OmittedPins(IPinIndex index, PinsetSnapshot snapshot)
{
    /// <summary>Maximum number of such requests at once.</summary>
    internal const int MaxSingleRequests = 256;

    private static readonly TimeSpan SingleRequestInterval = TimeSpan.FromMilliseconds(100);

    private DateTimeOffset _singleRequestsUntil;
    private ulong? _uncheckedSinceSearch;
    private uint _searchGeneration;

    /// <summary>Whether the search may act, because no snapshot has begun since it did.</summary>
    internal bool IsSearchValid => !snapshot.IsRunning && snapshot.Generation == _searchGeneration;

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
        (_uncheckedSinceSearch, _searchGeneration) = (null, snapshot.Generation);
        return snapshot.IsRunning || !index.Omissions.HasAny ? null : index.Omissions.UncheckedFrom;
    }

    /// <summary>Ends a search. The changes up to its last lookup in the pinset must have been handled.</summary>
    /// <returns>False if a snapshot has voided the search.</returns>
    public bool TryCompleteSearch()
    {
        if (IsSearchValid)
            index.Omissions = index.Omissions with { UncheckedFrom = _uncheckedSinceSearch };
        return IsSearchValid;
    }

    internal bool TryAcquireSingleRequest(DateTimeOffset now)
    {
        if (_singleRequestsUntil - now >= MaxSingleRequests * SingleRequestInterval)
            return false;
        _singleRequestsUntil = (_singleRequestsUntil > now ? _singleRequestsUntil : now) + SingleRequestInterval;
        return true;
    }

    /// <summary>Stores a row, or drops it if it says no more than the pinset.</summary>
    internal void StoreOrOmit(TrackedPin? before, TrackedPin row)
    {
        var isOmitted = row is { State: TrackedPinState.Remote, MayBePinned: false, NeededVersions: [], KeepsRecursivePin: false };
        if (isOmitted)
            index.Omissions = index.Omissions with { HasAny = true };
        index.Replace(before, isOmitted ? null : row);
    }
}
