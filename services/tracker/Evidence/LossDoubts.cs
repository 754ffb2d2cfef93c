using Cluster.Tracker.Operations;
using Ipld;
using PinInfo = Cluster.Contracts.V1.PinInfo;

namespace Cluster.Tracker.Evidence;

/// <summary>A holder's knowledge of earlier copies of content that it has yet to fetch.</summary>
public enum LossDoubt
{
    /// <summary>Nothing suggests that there has been a copy.</summary>
    None,

    /// <summary>This peer cannot tell, but the earlier holders can, and all of them are still in the record.</summary>
    LateHolder,

    /// <summary>A copy was lost, or a peer that could know of one is no longer a holder or has forgotten it.</summary>
    MayBeLost,
}

/// <summary>
/// Decides whether content that is to be fetched may have had a copy before. A write that drops a holder also drops what that peer knew, so
/// the others must assume a loss, unless a census has just shown that there has never been a copy. Does no I/O. Not thread-safe.
/// </summary>
public sealed class LossDoubts(IPinIndex index, OperationTracker core)
{
    /// <summary>The time for which such a census excuses a dropped holder. That holder may get a copy and lose it afterwards.</summary>
    public static readonly TimeSpan ProofLife = Contracts.CopyLimits.FirstFetchProofLife;

    private readonly Dictionary<Cid, DateTimeOffset> _provenAt = [];

    /// <summary>Returns the doubt of a holder after a write of the record.</summary>
    public LossDoubt Judge(PinsetEntry wanted, TrackedPin? before, DateTimeOffset now)
    {
        if (before is { HasCopy: true })
            return LossDoubt.None;
        var hasDoubt = before is { State: TrackedPinState.UnexpectedlyUnpinned } or { MayBeLost: true, Queueing.IsLateHolder: false };
        if (hasDoubt || wanted.IsRenewed)
            return LossDoubt.MayBeLost;
        if (before is { IsAllocated: true })
        {
            return DropsHolder(wanted, before) && !IsProven(wanted.Cid, now) ? LossDoubt.MayBeLost
                : before.MayBeLost ? LossDoubt.LateHolder
                : LossDoubt.None;
        }

        if (wanted.DropsHolder || before is { MayBeLost: true })
            return LossDoubt.MayBeLost;
        if (!wanted.IsMoving && (before is not null || !core.Checks.MayPredateStart(wanted.Created, now)))
            return LossDoubt.None;

        // A peer that is catching up may be a former holder with a new disk, which reads its own appointment again.
        var joinsNow = wanted.AddsHolder && !core.Scheduler.UnpinsPaused && before is not { HasHadCopy: true };
        return joinsNow ? LossDoubt.LateHolder : LossDoubt.MayBeLost;
    }

    /// <summary>
    /// Handles the proof that these requests of users have never had a copy. A late holder then has no doubt left, and fetches the content
    /// in its owner's turn. Any other doubt stays.
    /// </summary>
    public void AcceptProof(IEnumerable<Cid> cids, DateTimeOffset now)
    {
        foreach (var cid in _provenAt.Keys.Where(cid => !IsProven(cid, now)).ToList())
            _provenAt.Remove(cid);
        foreach (var cid in cids)
        {
            if (!index.TryGet(cid, out var pin) || pin is not { IsAllocated: true, HasHadCopy: false })
                continue;
            _provenAt[cid] = now;
            if (!pin.Queueing.IsLateHolder)
                continue;
            index.Replace(pin, pin with { MayBeLost = false, Queueing = pin.Queueing with { IsLateHolder = false, IsRepair = false } });
            core.Scheduler.EndRepair(cid, now);
        }

        core.Scheduler.StartNext(now);
    }

    /// <summary>Only a recent change says that it has dropped a holder, so the holders of the row are compared too.</summary>
    private static bool DropsHolder(PinsetEntry wanted, TrackedPin before)
    {
        if (wanted.DropsHolder || before.Details.Span.SequenceEqual(wanted.Details.Span))
            return wanted.DropsHolder;
        var earlier = PinInfo.Parser.ParseFrom(before.Details.Span).Allocations;
        var present = PinInfo.Parser.ParseFrom(wanted.Details.Span).Allocations;

        // A pin on all peers names no holder.
        return earlier.Count == 0 ? present.Count > 0 : earlier.Except(present).Any();
    }

    private bool IsProven(Cid cid, DateTimeOffset now) => _provenAt.TryGetValue(cid, out var time) && (now - time).Duration() < ProofLife;
}
