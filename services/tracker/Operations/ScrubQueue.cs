namespace Cluster.Tracker.Operations;

/// <summary>The queues of scrubbing. Each copy is in exactly one. The numbers are stored; do not renumber.</summary>
public enum ScrubQueue : byte
{
    /// <summary>Copies that wait for the scrub interval, oldest check first.</summary>
    Routine = 0,

    /// <summary>Copies to check now, newest first: a power cut damages those.</summary>
    Urgent = 1,

    /// <summary>Damaged copies to heal now.</summary>
    Healing = 2,

    /// <summary>Damaged copies that wait for the next attempt.</summary>
    Damaged = 3,
}
