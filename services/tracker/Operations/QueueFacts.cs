namespace Cluster.Tracker.Operations;

/// <summary>The facts about an unfinished pin that the queue keeps over a retry or a restart.</summary>
public readonly record struct QueueFacts
{
    /// <summary>A hash of the name of the user who wrote the pin; 0 without one. Owners share the slots.</summary>
    public ulong Owner { get; init; }

    /// <summary>The hashes of the further users who want the content. The pin waits in the queue of each.</summary>
    public IReadOnlyList<ulong> OtherOwners { get => field ?? []; init => field = value.Count > 0 ? value : null; }

    /// <summary>A hash of the pin's origins, or 0. The sources of one owner take turns, because people may share a login.</summary>
    public uint Source { get; init; }

    /// <summary>Whether the pin replaces, adds or moves a copy of listed content, and so has the slots of repairs.</summary>
    public bool IsRepair { get; init; }

    /// <summary>
    /// Whether the row has <see cref="TrackedPin.MayBeLost"/> only because this peer has joined the holders late. All earlier holders are
    /// still in the record, and they know whether there has been a copy.
    /// </summary>
    public bool IsLateHolder { get; init; }

    /// <summary>Whether the pin is being moved off some of its holders.</summary>
    public bool IsMoving { get; init; }

    /// <summary>Whether the last attempt has not found the content, so that the pause after it belongs to the search.</summary>
    public bool IsBetweenSearches { get; init; }

    /// <summary>The time for which this peer has tried to get the content, without the time in a queue.</summary>
    public TimeSpan SearchTime { get; init; }

    /// <summary>The bytes that a paused fetch had received; 0 for any other.</summary>
    public long PausedBytes { get; init; }
}
