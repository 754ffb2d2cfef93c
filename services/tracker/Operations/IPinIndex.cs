using System.Diagnostics.CodeAnalysis;
using Cluster.Tracker.Evidence;
using Ipld;

namespace Cluster.Tracker.Operations;

/// <summary>The stored part of the tracker's state. Writes are visible immediately and become durable in batches.</summary>
public interface IPinIndex
{
    bool TryGet(Cid cid, [NotNullWhen(true)] out TrackedPin? pin);

    /// <summary>Puts <paramref name="after"/> in the place of <paramref name="before"/>; null is "no such item".</summary>
    void Replace(TrackedPin? before, TrackedPin? after);

    long Count(TrackedPinState state);

    /// <summary>The pins without rows.</summary>
    Omissions Omissions { get; set; }

    /// <summary>Sums over the items that have a copy.</summary>
    CopyTotals Copies { get; }

    KnownStore Store { get; set; }

    /// <summary>Returns the last hash of a copy. It is removed together with the row's <see cref="TrackedPin.Verification"/>.</summary>
    HashEvidence? FindHash(Cid cid);

    void PutHash(HashEvidence hash);

    ScrubState Scrubs { get; set; }

    /// <summary>Returns the last period in which a copy was held, which may have ended. It is removed together with the row.</summary>
    HeldCopy? FindHeldCopy(Cid cid);

    /// <summary>The same by its number. One that is not committed may be missing.</summary>
    HeldCopy? FindHeldCopy(ulong number);

    void PutHeldCopy(HeldCopy copy);

    void DeleteHeldCopy(Cid cid);

    /// <summary>Returns the copies that follow a position in its queue. Changes that are not committed may be missing.</summary>
    IReadOnlyList<TrackedPin> PageScrubQueue(ScrubPosition after, int limit);

    /// <summary>Returns for how much of the tracker's running time a copy has been spare. Only a minimum retention counts it.</summary>
    TimeSpan GetSpareTime(Cid cid);

    /// <summary>Counts the spare time of a copy from now. It is stored with the next change of the row.</summary>
    void RestartSpareTime(Cid cid);

    /// <summary>Time of the next retry; null if there is none.</summary>
    DateTimeOffset? NextRetry { get; }

    /// <summary>Returns the first items that are due for a retry, earliest first.</summary>
    IReadOnlyList<TrackedPin> DueForRetry(DateTimeOffset now, int limit);

    /// <summary>Returns the first items whose <see cref="TrackedPin.NeededVersions"/> contain the CID.</summary>
    IReadOnlyList<TrackedPin> GetUpdates(Cid source, int limit);

    /// <summary>Up to <paramref name="limit"/> items after the given CID (from the first when null), in the order of the CIDs.</summary>
    IReadOnlyList<TrackedPin> Page(Cid? after, int limit);

    /// <summary>The same, of one state only.</summary>
    IReadOnlyList<TrackedPin> Page(TrackedPinState state, Cid? after, int limit);
}
