namespace Cluster.Tracker.Operations;

/// <summary>What the queue must still know of an unfinished pin after a retry or a restart.</summary>
public readonly record struct QueueFacts
{
    /// <summary>A hash of the name of the user who wrote the pin; 0 without one. Owners share the slots.</summary>
    public ulong Owner { get; init; }

    /// <summary>A hash of the pin's origins, or 0. The sources of one owner take turns, because people may share a login.</summary>
    public uint Source { get; init; }

    /// <summary>Whether the pin replaces, adds or moves a copy of listed content, and so has the slots of repairs.</summary>
    public bool IsRepair { get; init; }

    /// <summary>Whether the last attempt has asked for the content in vain, so that the pause after it belongs to the search.</summary>
    public bool IsBetweenSearches { get; init; }

    /// <summary>The time for which this peer has tried to get the content, without the time in a queue.</summary>
    public TimeSpan SearchTime { get; init; }

    /// <summary>The bytes that a paused fetch had received; 0 for any other.</summary>
    public long PausedBytes { get; init; }
}
