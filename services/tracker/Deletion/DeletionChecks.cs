using Cluster.Contracts.Api.V1;
using Cluster.Hosting;
using Cluster.Tracker.Copies;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>A running check of one copy.</summary>
public sealed record DeletionCheck(Cid Cid, SpareKind Kind, DateTimeOffset BeganAt);

/// <summary>The result of a check that has passed. No unpin starts without one.</summary>
/// <param name="Check">The check.</param>
/// <param name="Ticket">Lets the connector see whether an upload has arrived since the check began.</param>
public sealed record DeletionPermit(DeletionCheck Check, ReadOnlyMemory<byte> Ticket);

/// <summary>Begins checks, voids them, and carries out what the <see cref="DeletionRule"/> decides. No I/O. Not thread-safe.</summary>
/// <remarks>
/// Two peers cannot each rely on the copy of the other. A peer confirms only while the CID is allocated to it, and any write of the record
/// voids its own check. So the peer whose check began last was confirmed by peers that have not deleted their copies since.
/// </remarks>
public sealed class DeletionChecks(IPinIndex index, TrackerOptions settings, OperationTracker operations, ILogger logger)
{
    private const int MaxWaits = 100_000;
    private const int MaxAwaitedUpdates = 1024;

    private readonly Dictionary<Cid, DeletionCheck> _running = [];
    private readonly Dictionary<Cid, (Obstacle Obstacle, DateTimeOffset Since)> _waits = [];

    /// <summary>The latest obstacle that did not fit into <see cref="_waits"/>. So many copies usually wait for the same thing.</summary>
    private readonly Dictionary<SpareKind, Obstacle> _overflow = [];

    /// <summary>On a follower, the listed updates for which versions were kept since <see cref="TakeAwaitedUpdates"/>.</summary>
    private readonly HashSet<Cid> _awaitedUpdates = [];

    public CheckLane Removals { get; } = new(isForMoves: false);

    public CheckLane Moves { get; } = new(isForMoves: true);

    public WaitingUploads Uploads { get; } = new();

    /// <summary>Whether checks must wait, because the tracker has not caught up with the pinset.</summary>
    public bool AreHeld => operations.Scheduler.UnpinsPaused || operations.InSnapshot;

    /// <summary>Makes the check of a copy due, if it is spare.</summary>
    public void Enqueue(Cid cid)
    {
        if (index.TryGet(cid, out var pin) && GetKind(pin) is { } kind)
            GetLane(kind).Add(cid);
    }

    /// <summary>Voids the running check of a CID, because its record has changed.</summary>
    public void Void(Cid cid)
    {
        _running.Remove(cid);
        _waits.Remove(cid);
        Uploads.Forget(cid);
    }

    /// <summary>Begins the next checks of a lane. Each must end with <see cref="Conclude"/> or <see cref="Fail"/>.</summary>
    public IReadOnlyList<DeletionCheck> Begin(CheckLane lane, DateTimeOffset now)
    {
        List<DeletionCheck> checks = [];
        HashSet<Cid> needed = [];
        foreach (var cid in AreHeld ? [] : lane.TakeBatch())
        {
            if (!index.TryGet(cid, out var pin) || GetKind(pin) is not { } kind || GetLane(kind) != lane || IsBusy(cid))
                continue;

            // A new mark is always compared with the pinset, so that a wrong one does not last for as long as something keeps the copy.
            if (pin.State != TrackedPinState.UnpinQueued && FindKeeper(pin, needed) is { } keeper)
                Keep(pin, kind, keeper, now);
            else if (pin is not { State: TrackedPinState.Retained or TrackedPinState.UnpinError, RetryAt: not null })
                checks.Add(_running[cid] = new(cid, kind, now));
        }

        return checks;
    }

    /// <summary>Applies the rule to the findings of some checks, and returns how many have passed.</summary>
    public int Conclude(IReadOnlyList<DeletionCheck> checks, Findings findings, DateTimeOffset now)
    {
        HashSet<Cid> needed = [];
        var passed = checks.Count(check => Conclude(check, findings, needed, now));
        NoteMissingMembers(passed, findings);
        return passed;
    }

    /// <summary>Ends checks that had no result. The next review repeats them.</summary>
    public void Fail(IReadOnlyList<DeletionCheck> checks, string error, DateTimeOffset now)
    {
        foreach (var check in checks.Where(End))
            NoteWait(check.Cid, check.Kind, new(SpareReason.Checking, Detail: error), now);
    }

    /// <summary>Applies the rule to what uploads have pinned. The connector's journal is their mark, so they need no rows.</summary>
    /// <param name="keptFor">For each root, the time for which the upload has been kept.</param>
    /// <param name="before">The records when the check began.</param>
    /// <param name="findings">The results of the check.</param>
    /// <param name="now">The present time.</param>
    /// <param name="failed">The roots whose uploads have all failed.</param>
    public IReadOnlyList<Cid> JudgeUploads(
        IReadOnlyDictionary<Cid, TimeSpan> keptFor, IReadOnlyDictionary<Cid, PinsetEntry> before, Findings findings, DateTimeOffset now,
        IReadOnlySet<Cid>? failed = null)
    {
        List<Cid> deletable = [];
        foreach (var (root, time) in keptFor)
        {
            var row = operations.View(root).Pin;
            var record = findings.Records.GetValueOrDefault(root);
            var kind = record is null ? SpareKind.Removed : record.MaxDepth == 0 ? SpareKind.Narrowed : SpareKind.Moved;
            var facts = findings.AddTo(new(kind), root) with
            {
                IsInRetention = time < settings.MinRetention,
                IsNeededByUpdate = kind != SpareKind.Moved && index.IsNeeded(root, IsWanted, []),
                IsVoid = AreHeld || !IsSame(before.GetValueOrDefault(root), record),

                // A copy that has a row is left to the check of that row.
                MatchesPinset = record is { ShouldBePinnedHere: true } or { Kind: PinsetEntryType.Meta }
                    ? kind == SpareKind.Narrowed && row is { State: TrackedPinState.Pinned, Spare: null }
                    : row is null or { State: TrackedPinState.Remote, MayBePinned: false },
            };

            // An add of a file that is sharded is rejected only at its commit. No peer could ever confirm the root that it leaves.
            if (record is { Kind: PinsetEntryType.Meta } && row is { MayBePinned: false } && failed?.Contains(root) == true)
                facts = facts with { Kind = SpareKind.Narrowed, MatchesPinset = true, Unconfirmed = null };
            var obstacle = settings.DeletionRule(facts);
            if (obstacle is null)
                deletable.Add(root);
            else if (facts.IsNeededByUpdate)
                ConfirmUpdates(root);
            if (obstacle is not null && facts.MatchesPinset)
                Uploads.Note(root, obstacle, now);
            else
                Uploads.Forget(root);
        }

        NoteMissingMembers(deletable.Count, findings);
        return deletable;

        static bool IsSame(PinsetEntry? a, PinsetEntry? b) => a is null || b is null
            ? a == b
            : a with { Details = default } == b with { Details = default } && a.Details.Span.SequenceEqual(b.Details.Span);
    }

    /// <summary>Returns what a spare copy waits for.</summary>
    public Obstacle Explain(TrackedPin pin, HashSet<Cid> needed) => FindKeeper(pin, needed) ?? pin switch
    {
        { Error.Length: > 0 } => new(SpareReason.Failed, Detail: pin.Error),
        { KeepsRecursivePin: true } =>
            new(SpareReason.Confirmation, Detail: "its holders keep only the root block, so the other blocks stay until you unpin it"),
        _ when _waits.TryGetValue(pin.Cid, out var wait) => wait.Obstacle,
        { Spare: { } kind } when _waits.Count == MaxWaits && _overflow.TryGetValue(kind, out var common) => common,
        _ => new(SpareReason.Checking),
    };

    /// <summary>Lists the copies that have had the same obstacle since a time or longer.</summary>
    public IEnumerable<(Cid Cid, Obstacle Obstacle)> ListWaiting(DateTimeOffset since) =>
        _waits.Where(wait => wait.Value.Since <= since).Select(static wait => (wait.Key, wait.Value.Obstacle));

    /// <summary>Lists what the last check of each copy and of each upload has found in its way.</summary>
    internal IEnumerable<Obstacle> ListObstacles(DateTimeOffset now) =>
        _waits.Values.Select(static wait => wait.Obstacle).Concat(Uploads.List(now).Select(static upload => upload.Obstacle));

    internal bool IsInRetention(TrackedPin pin) =>
        settings.MinRetention > TimeSpan.Zero && index.GetSpareTime(pin.Cid) < settings.MinRetention;

    /// <summary>Returns the listed update that keeps a version whatever graces end; null if none is known to do that.</summary>
    /// <remarks>
    /// The holders of an update are asked for their confirmations only when the versions before it have had their time. Until then nothing
    /// suggests that the update is unfinished.
    /// </remarks>
    /// <param name="later">The items that need the version.</param>
    /// <param name="isInGrace">Whether the version itself is in its grace.</param>
    internal TrackedPin? FindAwaitedUpdate(List<TrackedPin> later, bool isInGrace)
    {
        var areHoldersAsked = !isInGrace && !later.Exists(version => !version.InPinset && IsWanted(version));
        return later.Find(version => version.InPinset && (areHoldersAsked || version.State != TrackedPinState.Remote));
    }

    /// <summary>Returns whether a permit still holds when its unpin gets its turn. An update may have arrived meanwhile.</summary>
    internal bool IsValid(DeletionPermit? permit, TrackedPin pin, DateTimeOffset now) =>
        Invariant.Holds(permit is not null, "every unpin has passed a check", pin.Cid, logger)
        && permit!.Check.Kind == pin.Spare && IsRecent(permit.Check, now) && FindKeeper(pin, []) is null;

    /// <summary>Makes the checks of the versions due that an item no longer needs.</summary>
    internal void EnqueueEarlierVersions(TrackedPin pin)
    {
        foreach (var version in pin.NeededVersions)
            Enqueue(version);
    }

    internal Cid[] TakeAwaitedUpdates()
    {
        Cid[] updates = [.. _awaitedUpdates];
        _awaitedUpdates.Clear();
        return updates;
    }

    /// <summary>Lets a listed update stop keeping the versions before it.</summary>
    internal void EndWaitFor(Cid update)
    {
        if (!index.TryGet(update, out var pin) || pin is not { InPinset: true, NeededVersions.Count: > 0 })
            return;
        operations.Omitted.StoreOrOmit(pin, pin with { NeededVersions = [] });
        EnqueueEarlierVersions(pin);
    }

    internal bool IsNeededByUpdate(Cid cid) => index.IsNeeded(cid, IsWanted, []);

    /// <summary>An update that other peers hold is checked like a moved copy, because their confirmations show that it is whole.</summary>
    private static SpareKind? GetKind(TrackedPin pin) =>
        pin is { State: TrackedPinState.Remote, NeededVersions.Count: > 0 } ? SpareKind.Moved : pin.Spare;

    private bool IsBusy(Cid cid) => operations.Scheduler.IsBusy(cid);

    private CheckLane GetLane(SpareKind kind) => kind == SpareKind.Moved ? Moves : Removals;

    private bool Conclude(DeletionCheck check, Findings findings, HashSet<Cid> needed, DateTimeOffset now)
    {
        var isCurrent = End(check) && !AreHeld && IsRecent(check, now);
        if (!index.TryGet(check.Cid, out var pin))
            return false;

        // The row also changes without its record, such as when the IPFS daemon has lost the pin.
        isCurrent &= GetKind(pin) == check.Kind && !IsBusy(pin.Cid);
        var facts = findings.AddTo(GetLocalFacts(pin, check.Kind, needed), pin.Cid) with { IsVoid = !isCurrent };
        var record = findings.Records.GetValueOrDefault(pin.Cid);
        if (settings.DeletionRule(facts) is not { } obstacle)
            return TryPermit(pin, new(check, findings.Ticket), record, now);
        if (isCurrent && !facts.MatchesPinset && record is not null)
            operations.Track(record, now);
        else if (isCurrent)
            Keep(pin, check.Kind, obstacle, now);
        return false;
    }

    private bool TryPermit(TrackedPin pin, DeletionPermit permit, PinsetEntry? record, DateTimeOffset now)
    {
        var isAllocated = record is { ShouldBePinnedHere: true } && permit.Check.Kind != SpareKind.Narrowed;
        if (!Invariant.Holds(!isAllocated, "a copy that is allocated to this peer is never deleted", pin.Cid, logger)
            || !Invariant.Holds(GetKind(pin) == permit.Check.Kind, "only a copy that is marked as spare is deleted", pin.Cid, logger)
            || !Invariant.Holds(!IsBusy(pin.Cid), "a CID has one operation at a time", pin.Cid, logger))
        {
            return false;
        }

        _waits.Remove(pin.Cid);
        if (pin is { InPinset: true, NeededVersions.Count: > 0 })
            operations.Omitted.StoreOrOmit(pin, pin with { NeededVersions = [] });
        else if (pin.State == TrackedPinState.Deferred)
            index.Replace(pin, pin with { State = TrackedPinState.UnpinQueued });
        EnqueueEarlierVersions(pin);
        if (pin.Spare is null)
            return true;
        operations.Scheduler.Add(OperationType.Unpin, pin.Cid, now, pin.Attempts).Permit = permit;
        operations.Scheduler.StartNext(now);
        return true;
    }

    private void Keep(TrackedPin pin, SpareKind kind, Obstacle obstacle, DateTimeOffset now)
    {
        if (pin.State == TrackedPinState.UnpinQueued)
            index.Replace(pin, pin with { State = TrackedPinState.Deferred });
        if (obstacle.Reason == SpareReason.Update)
            ConfirmUpdates(pin.Cid);
        if (IsKeeper(obstacle) || pin.Spare is null)
            _waits.Remove(pin.Cid);
        else
            NoteWait(pin.Cid, kind, obstacle, now);
    }

    private void ConfirmUpdates(Cid version)
    {
        foreach (var update in index.ListNextVersions(version))
        {
            if (update.State == TrackedPinState.Remote)
                Moves.Add(update.Cid);
            if (settings.IsFollower && update.InPinset && _awaitedUpdates.Count < MaxAwaitedUpdates)
                _awaitedUpdates.Add(update.Cid);
        }
    }

    private void NoteWait(Cid cid, SpareKind kind, Obstacle obstacle, DateTimeOffset now)
    {
        if (_waits.TryGetValue(cid, out var wait) || _waits.Count < MaxWaits)
            _waits[cid] = (obstacle, wait.Obstacle?.Reason == obstacle.Reason ? wait.Since : now);
        else
            _overflow[kind] = obstacle;
    }

    private void NoteMissingMembers(int passed, Findings findings)
    {
        if (passed > 0 && findings.Round is { Missing: [_, ..] missing })
            CopyLog.DeletingByMajority(logger, passed, string.Join(", ", missing.Select(static member => member.Peer)));
    }

    private bool End(DeletionCheck check) => ReferenceEquals(_running.GetValueOrDefault(check.Cid), check) && _running.Remove(check.Cid);

    /// <remarks>A clock that is set back cannot extend a check, because the connector ages its ticket by the monotonic clock.</remarks>
    private bool IsRecent(DeletionCheck check, DateTimeOffset now) => (now - check.BeganAt).Duration() < settings.ConfirmationTtl;

    private static bool IsKeeper(Obstacle obstacle) => obstacle.Reason is SpareReason.Retention or SpareReason.Grace or SpareReason.Update;

    /// <summary>Returns an obstacle that is known without asking another service.</summary>
    private Obstacle? FindKeeper(TrackedPin pin, HashSet<Cid> needed) =>
        pin.Spare is { } kind && settings.DeletionRule(GetLocalFacts(pin, kind, needed)) is { } found && IsKeeper(found) ? found : null;

    private bool IsWanted(TrackedPin update) => update.InPinset || update.IsInGrace || IsInRetention(update);

    private DeletionFacts GetLocalFacts(TrackedPin pin, SpareKind kind, HashSet<Cid> needed) => new(kind)
    {
        IsInRetention = pin.Spare is not null && IsInRetention(pin),
        IsInGrace = pin.IsInGrace,
        IsNeededByUpdate = kind != SpareKind.Moved && index.IsNeeded(pin.Cid, IsWanted, needed),
        IsUrgent = pin.Stage == SpareStage.Urgent,
    };
}
