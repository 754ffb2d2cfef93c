using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Evidence;

/// <summary>The start of one check: its terms for the connector, and what is needed to judge its result.</summary>
/// <param name="Terms">The hashes that count.</param>
/// <param name="Since">The date of the oldest one that may count.</param>
/// <param name="Demanded">The part of that limit which users have demanded.</param>
public sealed record CheckPlan(HashTerms Terms, DateTimeOffset Since, DateTimeOffset Demanded);

/// <summary>How a check has relied on earlier hashes.</summary>
/// <param name="Plan">Its start.</param>
/// <param name="OldestAge">The age of the oldest hash at that time.</param>
/// <param name="SpansRestart">Whether a block has been neither read nor seen in this life.</param>
/// <param name="TableId">The table of blocks that has the rows.</param>
public sealed record HashReuse(CheckPlan Plan, TimeSpan OldestAge = default, bool SpansRestart = false, long TableId = 0);

/// <summary>
/// Decides which earlier hashes of blocks count for the check of a copy. Every limit follows from stored dates, so a check that a restart
/// has interrupted gets the same limit again, and the connector passes over what it has done. Does no I/O. Not thread-safe.
/// </summary>
public sealed class SharedHashes(IPinIndex index, StoreLife life, TrackerOptions settings)
{
    /// <summary>A release has ended if no peer has asked for this long. Either machine may be off for a weekend.</summary>
    private static readonly TimeSpan MaxAskingPause = TimeSpan.FromDays(3);

    /// <summary>A release whose check is quicker than this gets no allowance, because the check can just be repeated.</summary>
    private static readonly TimeSpan MaxQuickCheck = TimeSpan.FromHours(1);

    /// <summary>Returns the copy with a number, if it has been held ever since it got that.</summary>
    public HeldCopy? Find(ulong number) => index.FindHeldCopy(number) is { } held && index.TryGet(held.Cid, out var pin)
        && (pin.HasCopy || !pin.InPinset) && Describes(held, pin) ? held : null;

    /// <summary>Continues the period of a removed copy until it is unpinned, so that its next version can take over its hashes.</summary>
    public void OnRemoved(TrackedPin before, TrackedPin after)
    {
        if (index.FindHeldCopy(before.Cid) is var held && IsCurrent(held, before))
            index.PutHeldCopy(held with { CopySince = after.Since });
    }

    /// <summary>Begins a check.</summary>
    public CheckPlan Plan(TrackedPin pin, HashNeed? need, DateTimeOffset now)
    {
        var held = Hold(pin, now);
        var demanded = GetDemand(held, now);

        // A routine check accepts the hashes of the later half of its interval, so that all versions of a folder become due together.
        var checkedAt = pin.CheckedAt ?? pin.Since;
        var interval = settings.ScrubInterval;
        var regular = interval == TimeSpan.Zero ? default
            : Shift(checkedAt, !pin.IsCheckUrgent && !pin.IsDamaged && now - checkedAt >= interval ? interval / 2 : -interval);
        var since = new[] { demanded, regular, need?.Since ?? default }.Max();
        var terms = new HashTerms
        {
            Copy = held.Number,
            Store = $"{index.Store.FirstLife} {index.Store.Id}",
            Life = life.Name,
            MaxAgeTicks = Math.Max(0, (now - since).Ticks),
            MaxAgeBeforeRestartTicks = Math.Max(0, (now - (need is null ? since : need.SinceBeforeRestart ?? now)).Ticks),
            ComparesFiles = need is not null,
            DamageNumber = index.Scrubs.DamageNumber,

            // Healing writes blocks at any time.
            YoungTicks = pin.IsDamaged ? long.MaxValue : Math.Max(0, (settings.RecentPinAge - (now - pin.Since)).Ticks),
        };
        if (need?.SeenSince is { } seenSince)
            terms.MaxUnseenTicks = Math.Max(0, (now - seenSince).Ticks);
        return new(terms, since, demanded);
    }

    /// <summary>Lets no earlier hash count for the next check of a copy.</summary>
    public void Demand(TrackedPin pin, DateTimeOffset now) => index.PutHeldCopy(Hold(pin, now) with { HashesSince = now });

    /// <summary>Lets no earlier hash count for any copy.</summary>
    public void DemandAll(DateTimeOffset now) => index.Scrubs = index.Scrubs with { HashesSince = now };

    /// <summary>Returns whether a user has asked for newer hashes than a check has used, after that check began.</summary>
    public bool IsOutdated(TrackedPin pin, CheckPlan plan, DateTimeOffset oldest, DateTimeOffset now) =>
        GetDemand(Hold(pin, now), now) is var demanded && demanded > plan.Demanded && demanded > oldest;

    /// <summary>Notes the result of a check. Neither damage nor healing ends the period of a copy, although they change its row.</summary>
    public void OnChecked(TrackedPin before, TrackedPin after, CheckPlan plan, long tableId, DateTimeOffset now)
    {
        var held = Hold(before, now) with { CopySince = after.Since };

        // The check after healing must not put off the blocks that this one has yet to read.
        index.PutHeldCopy(after.IsDamaged
            ? held with { HashesSince = new[] { held.HashesSince, Earlier(plan.Since, now) }.Max() }
            : held with { TableId = tableId, AskedSince = now - held.AskedSince < MaxQuickCheck ? default : held.AskedSince });
    }

    /// <summary>Notes the connector's number for a check that has found damage. No table from before it may vouch for a block.</summary>
    public void OnDamaged(long number) => index.Scrubs = index.Scrubs with { DamageNumber = Math.Max(number, index.Scrubs.DamageNumber) };

    /// <summary>Notes a check that has completed the rows of a copy, but says nothing about its hashes.</summary>
    public void OnFilled(Cid cid, long tableId)
    {
        if (index.FindHeldCopy(cid) is { } held)
            index.PutHeldCopy(held with { TableId = tableId });
    }

    /// <summary>Returns whether a check has left the rows of a copy in the present table of blocks.</summary>
    public bool HasRows(TrackedPin pin) => index.FindHeldCopy(pin.Cid)?.TableId == index.Scrubs.TableId;

    /// <summary>Ends the period of a copy, so that none of its hashes counts any more.</summary>
    public void End(Cid cid) => index.DeleteHeldCopy(cid);

    /// <summary>Notes a request for a release, and returns for how long that release has been waiting for this copy's hash.</summary>
    public TimeSpan ContinueRelease(TrackedPin pin, DateTimeOffset now)
    {
        if (index.FindHeldCopy(pin.Cid) is not { } held || !IsCurrent(held, pin) || !IsAsked(held, now))
            return TimeSpan.Zero;
        if (now - held.AskedAt > MaxQuickCheck)
            index.PutHeldCopy(held with { AskedAt = now });
        return now - held.AskedSince;
    }

    /// <summary>Returns what a release, a stop or a drain needs of the check of a copy that it cannot rely on yet.</summary>
    public HashNeed Ask(TrackedPin pin, StopTerms? stop, DateTimeOffset now)
    {
        var held = Hold(pin, now);
        if (stop is null && !IsAsked(held, now))
            index.PutHeldCopy(held = held with { AskedSince = now, AskedAt = now });
        var began = stop is null ? held.AskedSince : Shift(now, -stop.Waited);

        // The other half is left for the caller to use the result. A hash from before this copy arrived was made for another one, and
        // pin/update succeeds over a block that has been damaged since.
        var since = new[] { Shift(began, -settings.VerificationTtl / 2), pin.Since }.Max();
        return new(since, began) { SeenSince = stop is null ? now : began };
    }

    private static bool IsCurrent([NotNullWhen(true)] HeldCopy? held, TrackedPin pin) =>
        held is not null && pin.HasCopy && Describes(held, pin);

    private static bool Describes(HeldCopy held, TrackedPin pin) => held.CopySince == pin.Since && held.IsDirect == (pin.MaxDepth == 0);

    private static bool IsAsked(HeldCopy held, DateTimeOffset now) =>
        held.AskedSince != default && held.AskedAt <= now && now - held.AskedAt < MaxAskingPause;

    private static DateTimeOffset Earlier(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;

    private static DateTimeOffset Shift(DateTimeOffset time, TimeSpan by) =>
        new((long)Int128.Clamp((Int128)time.UtcTicks + by.Ticks, 0, DateTimeOffset.MaxValue.UtcTicks), TimeSpan.Zero);

    /// <summary>A demand that a wrong clock has dated ahead is dated anew, or no check could continue after a restart.</summary>
    private DateTimeOffset GetDemand(HeldCopy held, DateTimeOffset now)
    {
        if (index.Scrubs.HashesSince > now)
            DemandAll(now);
        if (held.HashesSince > now)
            index.PutHeldCopy(held = held with { HashesSince = now });
        return new[] { held.HashesSince, index.Scrubs.HashesSince }.Max();
    }

    private HeldCopy Hold(TrackedPin pin, DateTimeOffset now)
    {
        var earlier = index.FindHeldCopy(pin.Cid);
        if (IsCurrent(earlier, pin))
            return earlier;
        byte[] unique = [.. pin.Cid.Bytes, .. BitConverter.GetBytes(pin.Since.UtcTicks), .. BitConverter.GetBytes(now.UtcTicks)];
        var number = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(unique)) ^ ((earlier?.Number ?? 0) << 1);

        // The table may not know of this damage, as when an earlier release has found it.
        var held = new HeldCopy(pin.Cid, number | 1, pin.Since, pin.MaxDepth == 0)
        {
            HashesSince = pin.IsDamaged ? now : earlier?.HashesSince ?? default,
        };
        index.PutHeldCopy(held);
        return held;
    }
}
