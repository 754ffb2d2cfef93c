using System.Buffers.Binary;
using System.Security.Cryptography;
using Ipld;

namespace Cluster.Tracker.Share;

/// <summary>
/// Chooses the pins of a volunteer. Each volunteer has its own pseudo-random order of the pins and takes each one that still fits, so
/// together they cover a pinset without any coordination. An instance is one walk through that order. Does no I/O.
/// </summary>
public sealed class ShareRule
{
    /// <summary>After so many pins in a row that were not taken, the rest is skipped unseen, because each size costs a block.</summary>
    private const int MaxMisses = 1000;

    private const int MinSizesPerWalk = 256;

    private readonly List<ShareEntry> _unsized = [];

    /// <summary>The required pins that cannot fit. The tracker's attempts will fail, so nothing is given up for them.</summary>
    private readonly HashSet<ShareEntry> _oversized = [];

    private readonly TimeSpan _now;
    private readonly int _maxUnsized;
    private long _room;
    private int _misses;

    /// <summary>Whether the size of a better pin is being read for the first time. One that cannot be found holds nothing up.</summary>
    private bool _awaitsSize;

    private ShareRule(long room, int pins, TimeSpan now) => (_room, _maxUnsized, _now) = (room, Math.Max(MinSizesPerWalk, pins / 50), now);

    public static ulong GetRank(ReadOnlySpan<byte> volunteer, Cid cid) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData([.. volunteer, .. cid.Bytes]));

    /// <summary>Returns the bytes that a share may have. The rest of the budget is for garbage and for the repository's own data.</summary>
    public static long GetCapacity(long budget) => budget / 10 * 9;

    /// <summary>Sets the choices of the pins. Returns those whose sizes must be read before the next walk can get further.</summary>
    /// <param name="ranked">All pins in the order of their ranks, each together with its other versions.</param>
    /// <param name="budget">The budget in bytes.</param>
    /// <param name="now">The monotonic time.</param>
    public static IReadOnlyList<ShareEntry> Choose(IReadOnlyList<ShareEntry[]> ranked, long budget, TimeSpan now)
    {
        ranked = [.. ranked.SelectMany(versions => Split(versions, now))];
        var walk = new ShareRule(GetCapacity(budget), ranked.Count, now);
        foreach (var versions in ranked.OrderByDescending(static versions => versions.Any(IsRequiredCopy)))
            walk.ChargeRequired(versions);

        // A new pin competes with the held ones, or else a full volunteer would hold nothing of a growing archive.
        foreach (var versions in ranked)
            walk.Visit(versions, paid: walk.GetCharge(versions, ShareChoice.Required), reconsiders: false);

        // Skipped pins only fill a gap of some size and displace nothing, which keeps the share from churning.
        if (walk._awaitsSize || walk._room <= budget / 20)
            return walk._unsized;
        walk._misses = 0;
        foreach (var versions in ranked)
        {
            var paid = Math.Max(walk.GetCharge(versions, ShareChoice.Required), walk.GetCharge(versions, ShareChoice.Taken));
            walk.Visit(versions, paid, reconsiders: true);
        }

        return walk._unsized;
    }

    /// <summary>Separates the versions that are charged in full. Later ones are still charged together with one that is held.</summary>
    private static ShareEntry[][] Split(ShareEntry[] versions, TimeSpan now)
    {
        if (versions.Length == 1)
            return [versions];
        var held = versions.FirstOrDefault(static pin => pin.Choice is ShareChoice.Taken or ShareChoice.Required);
        var isApart = versions.ToLookup(pin => pin != held && now <= pin.ChargedInFullUntil);
        return [.. isApart[true].Chunk(1).Prepend([.. isApart[false]]).Where(static part => part.Length > 0)];
    }

    private static bool IsRequiredCopy(ShareEntry pin) => pin is { Choice: ShareChoice.Required, HasCopy: true };

    /// <summary>Versions share most of their blocks, so together they cost as much as the largest.</summary>
    private long GetCharge(ShareEntry[] versions, ShareChoice choice) =>
        versions.Max(pin => pin.Choice == choice && !_oversized.Contains(pin) ? Math.Max(0, pin.Size) : 0);

    private void ChargeRequired(ShareEntry[] versions)
    {
        _oversized.UnionWith(versions.Where(pin => pin is { Choice: ShareChoice.Required, HasCopy: false } && pin.Size > _room));
        _room = Math.Max(0, _room - GetCharge(versions, ShareChoice.Required));
        foreach (var pin in versions.Where(static pin => pin is { Choice: ShareChoice.Required, Size: 0 }))
            RequestSize(pin);
    }

    private void Visit(ShareEntry[] versions, long paid, bool reconsiders)
    {
        var isInReach = _misses < MaxMisses || versions.Any(static pin => pin.Choice == ShareChoice.Taken);
        foreach (var pin in versions)
        {
            if (pin.Choice != ShareChoice.Required && (pin.Choice == ShareChoice.Skipped) == reconsiders)
                pin.Choice = isInReach ? Decide(pin, _room + paid) : ShareChoice.Skipped;
        }

        var charge = GetCharge(versions, ShareChoice.Taken);
        _room -= Math.Max(0, charge - paid);

        // Behind a pin whose size is being read, it is not known yet what is a miss.
        if (charge > 0)
            _misses = 0;
        else if (!_awaitsSize && versions[0].Choice != ShareChoice.Required)
            _misses++;
    }

    private ShareChoice Decide(ShareEntry pin, long room)
    {
        if (pin.Size == 0)
            RequestSize(pin);
        else if (pin.Size == ShareEntry.NoSize || pin.Size > room)
            return ShareChoice.Skipped;

        // A pin that was taken before the better ones have their sizes could be displaced a moment later.
        return pin.Size > 0 && !_awaitsSize ? ShareChoice.Taken : pin.Choice;
    }

    private void RequestSize(ShareEntry pin)
    {
        _awaitsSize |= pin.Failures == 0;
        if (pin.RetryAt <= _now && _unsized.Count < _maxUnsized)
            _unsized.Add(pin);
    }
}
