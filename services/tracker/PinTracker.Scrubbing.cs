using Cluster.Contracts.V1;
using Cluster.Tracker.Copies;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker;

public sealed partial class PinTracker
{
    private TaskCompletionSource? _scrubWork;
    private long _arrivals;

    /// <inheritdoc cref="IPinIndex.Copies"/>
    public CopyTotals Copies => _index.Copies;

    /// <summary>The number of damaged copies, without the pieces of unfinished uploads.</summary>
    public long DamagedCount => Math.Max(0, Copies.Damaged - _index.CountPieces(static piece => piece.HasCopy && piece.IsDamaged));

    /// <inheritdoc cref="KnownStore.IsUnchecked"/>
    internal bool IsStoreUnchecked => _index.Store.IsUnchecked;

    /// <summary>How far the running checks are.</summary>
    internal ScrubProgress Progress => field ?? Interlocked.CompareExchange(ref field, new(_time), null) ?? field;

    /// <summary>Completes when further copies are selected, urgent or damaged.</summary>
    internal Task ScrubWorkAdded
    {
        get
        {
            lock (_lock)
                return (_scrubWork ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Returns the position that follows another one in its queue; null at the end.</summary>
    internal ScrubPosition? GetNextScrub(ScrubPosition after)
    {
        lock (_lock)
            return !_disposed && _index.PageScrubQueue(after, 1) is [var pin] ? ScrubPosition.FromPin(pin) : null;
    }

    /// <summary>Returns the time since the oldest check among the copies that wait for their interval.</summary>
    internal TimeSpan GetOldestCheckAge() => GetNextScrub(new ScrubPosition(ScrubQueue.Routine)) is { } oldest
        ? TimeSpan.FromTicks(_time.GetUtcNow().UtcTicks - oldest.Order)
        : TimeSpan.Zero;

    /// <summary>Counts the routine checks that are due. If they are very many, it takes all for due.</summary>
    internal void CountDueChecks()
    {
        const int MaxCounted = 1024;
        lock (_lock)
        {
            var now = _time.GetUtcNow();
            var due = (_disposed ? [] : _index.PageScrubQueue(new(ScrubQueue.Routine), MaxCounted))
                .TakeWhile(pin => ScrubPosition.FromPin(pin)?.GetDelay(Settings.ScrubInterval, now) <= TimeSpan.Zero).ToList();
            Progress.Due = due.Count < MaxCounted
                ? (due.Count, due.Sum(static pin => pin.Size))
                : (Copies.GetCount(ScrubQueue.Routine), Copies.GetBytes(ScrubQueue.Routine));
        }
    }

    /// <summary>Returns the progress of the urgent checks, or else of the routine checks that are due.</summary>
    internal PassProgress GetPassProgress() => GetScrubProgress() is var scrub && scrub.Remaining > 0
        ? new((long)scrub.PassBytes, (long)scrub.RemainingBytes, TimeSpan.FromSeconds(scrub.SecondsLeft))
        : DescribeDue();

    /// <summary>Returns the progress of all urgent checks.</summary>
    internal ScrubResponse GetScrubProgress()
    {
        var response = CountChecks();
        var pass = Progress.Describe(
            (long)response.Bytes, (long)response.RemainingBytes, cid => View(cid).Pin is { IsCheckUrgent: true } pin ? pin : null);
        (response.PassBytes, response.RemainingBytes) = ((ulong)pass.Bytes, (ulong)pass.RemainingBytes);
        response.SecondsLeft = (uint)pass.TimeLeft.TotalSeconds;
        var due = DescribeDue();
        (response.Due, response.DueBytes, response.DuePassBytes) = ((ulong)Progress.Due.Count, (ulong)due.RemainingBytes, (ulong)due.Bytes);
        return response;
    }

    private PassProgress DescribeDue() => Progress.Due is { Count: > 0, Bytes: var bytes }
        ? Progress.Describe(bytes, bytes, cid => View(cid).Pin is { IsCheckUrgent: false } pin ? pin : null)
        : default;

    private ScrubResponse CountChecks()
    {
        lock (_lock)
        {
            var remaining = _core.Checks.IsSelecting ? Enum.GetValues<ScrubQueue>() : [ScrubQueue.Urgent, ScrubQueue.Healing];
            return new ScrubResponse
            {
                Copies = (ulong)Copies.Count,
                Pieces = (ulong)_index.CountPieces(static piece => piece.HasCopy),
                Bytes = (ulong)Copies.Bytes,
                Remaining = (ulong)remaining.Sum(Copies.GetCount),
                RemainingBytes = (ulong)remaining.Sum(Copies.GetBytes),
                Damaged = (ulong)DamagedCount,
                OldestCheckUnixSeconds = GetNextScrub(new ScrubPosition(ScrubQueue.Routine)) is { } oldest
                    ? new DateTimeOffset(oldest.Order, TimeSpan.Zero).ToUnixTimeSeconds()
                    : 0,
            };
        }
    }

    /// <inheritdoc cref="CopyChecks.RequestCheck"/>
    internal bool RequestCheck(Cid cid) => Apply((core, _) => core.Checks.RequestCheck(cid));

    /// <summary>Selects all copies for an urgent check.</summary>
    internal void SelectAllChecks() => ApplyInput(now =>
    {
        _core.Checks.Shared.DemandAll(now);
        _core.Checks.Select(DateTimeOffset.MinValue, now);
    });

    /// <summary>Queues some of the selected checks. Returns whether more are left.</summary>
    internal bool QueueSelectedChecks() => Apply(static (core, now) =>
    {
        core.Checks.QueueSelected(RowsPerInput, now);
        return core.Checks.IsSelecting;
    });

    /// <inheritdoc cref="CopyChecks.BeginLife"/>
    internal void BeginLife(string ipfsId) => ApplyInput(_ => _core.Checks.BeginLife(ipfsId));

    /// <summary>Returns the present row of a copy, and whether it is known only from another store.</summary>
    internal (TrackedPin Row, bool IsInherited) ReviewCopy(TrackedPin listed)
    {
        lock (_lock)
            return !_disposed && _index.TryGet(listed.Cid, out var row) ? (row, _core.Checks.IsInherited(row)) : (listed, true);
    }

    /// <inheritdoc cref="StoreLife.BeginHash"/>
    internal HashEvidence BeginHash(TrackedPin pin)
    {
        // The empty input reads the clocks.
        ApplyInput(static _ => { });
        lock (_lock)
            return _core.Checks.Life.BeginHash(pin);
    }

    /// <inheritdoc cref="CopyChecks.Verified"/>
    internal bool ReportVerified(HashEvidence hash, Verification verification, long bytes, HashReuse? reuse = null) =>
        Apply((core, now) => core.Checks.Verified(hash, verification, now, bytes, reuse));

    /// <inheritdoc cref="CopyChecks.KeepDamage"/>
    internal bool KeepDamage(TrackedPin hashed, HashEvidence hash, Verification damage) =>
        Apply((core, now) => core.Checks.KeepDamage(hashed, hash, damage, now));

    private void SignalScrubWork()
    {
        if (_arrivals == Copies.Arrivals && !_core.Checks.IsSelecting)
            return;
        _arrivals = Copies.Arrivals;
        _scrubWork?.SetResult();
        _scrubWork = null;
    }
}
