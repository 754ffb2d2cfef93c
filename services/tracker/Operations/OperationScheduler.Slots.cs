namespace Cluster.Tracker.Operations;

// The groups of slots, and how many operations each of them admits.
public sealed partial class OperationScheduler
{
    private TimeSpan? _lastReading;

    /// <summary>The time for which the IPFS daemon has been able to pin. It measures how long slots are held and pins search.</summary>
    private TimeSpan _clock;

    /// <summary>The number of pins that have had their first try and wait for a longer search.</summary>
    public int QueuedSearches => Searches.Queued;

    private static ReadOnlySpan<SlotGroup> AllGroups =>
        [SlotGroup.Pins, SlotGroup.Unpins, SlotGroup.Lookups, SlotGroup.Uploads, SlotGroup.Repairs, SlotGroup.Searches];

    private static ReadOnlySpan<SlotGroup> FetchGroups => [SlotGroup.Pins, SlotGroup.Uploads, SlotGroup.Repairs];

    private OperationSlots Searches => SlotsOf(SlotGroup.Searches);

    private bool HasExtraSlot => TakenExtraSlots < settings.MaxExtraPins;

    private int TakenExtraSlots
    {
        get
        {
            var taken = 0;
            foreach (var group in FetchGroups)
                taken += Math.Max(0, RunningOf(group) - settings.ConcurrentPins);
            return taken;
        }
    }

    /// <summary>Takes the reading of the monotonic clock.</summary>
    internal void Advance(TimeSpan monotonic)
    {
        if (monotonic - _lastReading is { Ticks: > 0 } passed && !IsDaemonAway && !_collectingGarbage)
            _clock += passed;
        _lastReading = monotonic;
    }

    /// <summary>Returns whether a pin may be queued. A queue that others have filled still takes an owner's share.</summary>
    internal bool HasRoomForPin(bool priority, QueueFacts facts)
    {
        var slots = SlotsOf(facts.IsRepair ? SlotGroup.Repairs : SlotGroup.Pins);
        return (facts.IsRepair ? slots.Queued : CountQueuedPins(priority)) < settings.MaxPinQueueSize
            || IsBelowShareOfQueue(slots, facts.Owner) || facts.OtherOwners.Any(owner => IsBelowShareOfQueue(slots, owner));
    }

    private bool IsBelowShareOfQueue(OperationSlots slots, ulong owner)
    {
        var others = Math.Max(slots.CountOthers(owner), Searches.CountOthers(owner));
        var share = Math.Max(1, settings.MaxPinQueueSize / (others + 1));
        return others > 0 && slots.CountQueuedOf(owner) + Searches.CountQueuedOf(owner) < share;
    }

    private OperationSlots SlotsOf(SlotGroup group) => _slots[(int)group];

    private int RunningOf(SlotGroup group) => SlotsOf(group).Taken;

    private int QueuedOf(SlotGroup group) => SlotsOf(group).Queued;

    private int CountQueuedPins(bool priority)
    {
        var count = Searches.CountQueued(priority);
        foreach (var group in FetchGroups)
            count += SlotsOf(group).CountQueued(priority);
        return count;
    }

    private int CapacityOf(SlotGroup group) => group != SlotGroup.Searches ? settings.ConcurrentPins
        : Searches.Owners > 1 ? settings.MaxSharedSearches
        : settings.MaxStalledPins;

    private bool HasFreeSlot(SlotGroup group) => RunningOf(group) < CapacityOf(group);

    /// <summary>Returns the owner that may take a slot now; null if there is none.</summary>
    private ulong? FindOwner(SlotGroup group) =>
        QueuedOf(group) == 0 ? null
        : HasFreeSlot(group) ? SlotsOf(group).FindNext()
        : group is SlotGroup.Pins or SlotGroup.Uploads or SlotGroup.Repairs ? FindOwnerOfExtraSlot(SlotsOf(group))
        : null;

    /// <summary>A crowd of new owners can take all extra slots for their first tries, so proven owners have an eighth more.</summary>
    private ulong? FindOwnerOfExtraSlot(OperationSlots slots) =>
        (TakenExtraSlots - settings.MaxExtraPins < settings.MaxExtraPins / 8 ? slots.FindNextProven() : null)
        ?? (HasExtraSlot ? slots.FindNextBelowShare() : null);

    /// <summary>The same, but also for the places of the <see cref="BatchWindow"/>.</summary>
    private (ulong Owner, bool IsBatchOnly)? FindTurn(SlotGroup group, DateTimeOffset now)
    {
        if (FindOwner(group) is { } owner)
            return (owner, false);
        var hasPlace = group == SlotGroup.Pins && now >= _burstEnd && RunningOf(group) < _batchWindow.GetLimit(settings.ConcurrentPins);
        return hasPlace && SlotsOf(group).FindNext() is { } next ? (next, true) : null;
    }

    private void Enqueue(Operation operation, bool isFirst) => SlotsOf(operation.Group).Enqueue(operation, isFirst, _clock);

    private void ReleaseSlot(Operation operation)
    {
        operation.Facts = operation.Facts with { SearchTime = GetSearchTime(operation) };
        SlotsOf(operation.Group).Release(operation, _clock);
    }
}
