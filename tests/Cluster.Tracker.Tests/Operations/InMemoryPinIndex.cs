using System.Diagnostics.CodeAnalysis;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>An index in memory that validates its input.</summary>
internal sealed class InMemoryPinIndex : IPinIndex
{
    private readonly SortedDictionary<Cid, TrackedPin> _rows = [];
    private readonly Dictionary<Cid, HashEvidence> _hashes = [];
    private readonly Dictionary<Cid, HeldCopy> _held = [];

    public IReadOnlyCollection<TrackedPin> Rows => _rows.Values;

    public DateTimeOffset? NextRetry => _rows.Values.Where(r => r.RetryAt is not null).Min(r => r.RetryAt);

    public Omissions Omissions { get; set; }

    public CopyTotals Copies { get; } = new();

    public KnownStore Store { get; set; } = new();

    public ScrubState Scrubs { get; set; } = new();

    public HeldCopy? FindHeldCopy(Cid cid) => _held.GetValueOrDefault(cid);

    public HeldCopy? FindHeldCopy(ulong number) => _held.Values.FirstOrDefault(held => held.Number == number);

    public void PutHeldCopy(HeldCopy copy) => _held[copy.Cid] = copy;

    public void DeleteHeldCopy(Cid cid) => _held.Remove(cid);

    public HashEvidence? FindHash(Cid cid) => _hashes.GetValueOrDefault(cid);

    public void PutHash(HashEvidence hash) => _hashes[hash.Cid] = hash;

    public IReadOnlyList<TrackedPin> PageScrubQueue(ScrubPosition after, int limit) =>
    [
        .. _rows.Values.Select(ScrubPosition.FromPin).OfType<ScrubPosition>()
            .Where(at => at.Queue == after.Queue && (at.Order > after.Order || (at.Order == after.Order && at.Cid > after.Cid)))
            .OrderBy(at => at.Order).Take(limit).Select(at => _rows[at.Cid]),
    ];

    public bool TryGet(Cid cid, [NotNullWhen(true)] out TrackedPin? pin) => _rows.TryGetValue(cid, out pin);

    public void Replace(TrackedPin? before, TrackedPin? after)
    {
        var cid = (after ?? before)?.Cid ?? default;
        if (!cid.IsDefined)
            return;
        _rows.TryGetValue(cid, out var present);
        Assert.Equal(present, before);
        Copies.Replace(before, after);
        if (after?.Verification is null)
            _hashes.Remove(cid);
        if (after is null)
        {
            _rows.Remove(cid);
            _held.Remove(cid);
            return;
        }

        Assert.False(after.State is TrackedPinState.Pinning or TrackedPinState.Unpinning or TrackedPinState.Unpinned);
        _rows[cid] = after;
    }

    public TimeSpan SpareTime { get; set; }

    public TimeSpan GetSpareTime(Cid cid) => SpareTime;

    public void RestartSpareTime(Cid cid) => SpareTime = TimeSpan.Zero;

    public long Count(TrackedPinState state) => _rows.Values.Count(r => r.State == state);

    public IReadOnlyList<TrackedPin> DueForRetry(DateTimeOffset now, int limit) =>
        [.. _rows.Values.Where(r => r.RetryAt <= now).OrderBy(r => r.RetryAt).Take(limit)];

    public IReadOnlyList<TrackedPin> GetUpdates(Cid source, int limit) => [.. _rows.Values.Where(r => r.NeededVersions.Contains(source)).Take(limit)];

    public IReadOnlyList<TrackedPin> Page(Cid? after, int limit) =>
        [.. _rows.Values.Where(r => after is null || r.Cid > after).Take(limit)];

    public IReadOnlyList<TrackedPin> Page(TrackedPinState state, Cid? after, int limit) =>
        [.. _rows.Values.Where(r => r.State == state && (after is null || r.Cid > after)).Take(limit)];
}
