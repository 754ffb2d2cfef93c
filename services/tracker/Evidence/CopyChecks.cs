using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Evidence;

/// <summary>Decides which copies must be hashed ahead of their turn, and stores the results. Does no I/O. Not thread-safe.</summary>
public sealed class CopyChecks(IPinIndex index, TrackerOptions settings)
{
    private const int MaxKnownDamage = 10_000;

    /// <summary>A failing disk has new damage all the time, which must not keep a long search from reaching its last copy.</summary>
    private static readonly TimeSpan MinSearchInterval = TimeSpan.FromDays(1);

    private readonly HashSet<string> _searchedDamage = [];
    private DateTimeOffset _searchedAt;
    private DateTimeOffset _restartedAt;
    private CheckSelection? _selection;

    // After an exchange of the store, a walk makes the checks of all rows urgent. A restart before the last of them repeats the walk.
    private bool _isWalkingStore = index.Store.IsUnchecked;
    private Cid? _walkedUpTo;

    public StoreLife Life { get; } = new(index, settings);

    public SharedHashes Shared => field ??= new(index, Life, settings);

    public FillQueue Fills => field ??= new(index, Shared, settings);

    /// <summary>Whether <see cref="QueueSelected"/> has work.</summary>
    public bool IsSelecting => _selection is not null || _isWalkingStore;

    /// <summary>Takes the readings of both clocks. Returns whether the time of day was set back.</summary>
    public bool Advance(DateTimeOffset now, TimeSpan monotonic)
    {
        var isSetBack = Life.SetTime(now, monotonic);
        if (isSetBack)
            Select(writtenSince: now, now);
        if (index.Store.IsUnchecked && !_isWalkingStore && index.Copies.GetCount(ScrubQueue.Urgent) == 0)
            index.Store = index.Store with { IsUnchecked = false };
        if (index.Copies.Damaged == 0)
            _searchedDamage.Clear();
        return isSetBack;
    }

    /// <summary>Handles an IPFS daemon that has started, or that this process sees for the first time.</summary>
    public void BeginLife(string ipfsId)
    {
        if (Life.Begin(ipfsId))
        {
            _isWalkingStore = true;
            _walkedUpTo = null;
        }
    }

    /// <summary>Handles a start of the tracker or of the IPFS daemon, which may follow a power cut.</summary>
    public void Restarted(DateTimeOffset now)
    {
        _restartedAt = now;
        var outage = Math.Min(index.Copies.LastCheck.UtcTicks, now.UtcTicks);
        if (index.Copies.Count > 0)
            Select(new DateTimeOffset(Math.Max(0, outage - settings.RecentPinAge.Ticks), TimeSpan.Zero), now);
    }

    /// <summary>Returns whether a copy is known only from another store. Its pin may be listed although its blocks are elsewhere.</summary>
    public bool IsInherited(TrackedPin pin) =>
        index.Store.IsUnchecked && (_isWalkingStore || pin.IsCheckUrgent) && !Life.WasHashedInStore(pin);

    /// <summary>Handles a completed pin. A row from the store before may get its copy long after the walk.</summary>
    public void OnPinned(TrackedPin before)
    {
        if (before.IsCheckUrgent && index.Store is { FirstLife: > 0, IsUnchecked: false } && !Life.WasHashedInStore(before))
            index.Store = index.Store with { IsUnchecked = true };
    }

    /// <summary>Makes the check of a copy urgent, or its healing if it is damaged. Returns false if there is no copy.</summary>
    public bool RequestCheck(Cid cid)
    {
        if (!index.TryGet(cid, out var pin) || !pin.HasCopy)
            return false;
        index.Replace(pin, pin with { IsCheckUrgent = true, RetryAt = pin.State == TrackedPinState.PinError ? null : pin.RetryAt });
        return true;
    }

    /// <summary>Does what <see cref="RequestCheck"/> does for a user, for whom no earlier hash counts.</summary>
    public bool DemandCheck(Cid cid, DateTimeOffset now)
    {
        if (index.TryGet(cid, out var pin) && pin.HasCopy)
            Shared.Demand(pin, now);
        return RequestCheck(cid);
    }

    /// <inheritdoc cref="SharedHashes.Ask"/>
    public HashNeed? Ask(Cid cid, StopTerms? stop, DateTimeOffset now) =>
        index.TryGet(cid, out var pin) && pin.HasCopy ? Shared.Ask(pin, stop, now) : null;

    /// <summary>Begins the check of a copy. Returns null if there is none.</summary>
    public (TrackedPin Pin, HashEvidence Hash, CheckPlan Plan)? BeginCheck(Cid cid, HashNeed? need, DateTimeOffset now) =>
        index.TryGet(cid, out var pin) && pin.HasCopy ? (pin, Life.BeginHash(pin), Shared.Plan(pin, need, now)) : null;

    /// <summary>Selects the copies that were written since a time, that are damaged, or whose last check is dated in the future.</summary>
    public void Select(DateTimeOffset writtenSince, DateTimeOffset now)
    {
        if (_selection?.WrittenSince < writtenSince)
            writtenSince = _selection.WrittenSince;
        _selection = new CheckSelection(writtenSince, now, new ScrubPosition(ScrubQueue.Routine, writtenSince.UtcTicks));
    }

    /// <summary>
    /// Handles damage that healing has left. Other copies may contain the same block, and no row says which, so all are checked once. Their
    /// other hashes still count. If this has to wait for an earlier search, the next attempt to heal asks again.
    /// </summary>
    public void OnUnhealed(string damage, DateTimeOffset now)
    {
        var isSearching = IsSelecting || index.Copies.GetCount(ScrubQueue.Urgent) > 0;
        if (_searchedDamage.Contains(damage) || (isSearching && (now - _searchedAt).Duration() < MinSearchInterval))
            return;
        if (_searchedDamage.Count == MaxKnownDamage)
            _searchedDamage.Clear();
        _searchedDamage.Add(damage);
        _searchedAt = now;
        if (index.Copies.GetCount(ScrubQueue.Routine) > 0)
            Select(DateTimeOffset.MinValue, now);
    }

    /// <summary>Makes the checks of the next selected copies urgent.</summary>
    public void QueueSelected(int limit, DateTimeOffset now)
    {
        if (_isWalkingStore)
            WalkStore(limit, now);
        else if (_selection is { } selection)
            WalkSelection(selection, limit, now);
    }

    /// <summary>Stores the result of a hash. Returns false if the copy has changed since its start, or the life has ended.</summary>
    /// <param name="hash">The result of <see cref="StoreLife.BeginHash"/>.</param>
    /// <param name="verification">The damage, and the date for the order of scrubs.</param>
    /// <param name="now">The time of day.</param>
    /// <param name="bytes">Bytes that were read; they are the size of a whole copy that has none yet.</param>
    /// <param name="reuse">The earlier hashes that the check has relied on; null if it has read every block.</param>
    public bool Verified(HashEvidence hash, Verification verification, DateTimeOffset now, long bytes = 0, HashReuse? reuse = null)
    {
        if (!index.TryGet(hash.Cid, out var pin) || !Life.Covers(hash, pin))
            return false;
        var isDamaged = verification.Damage.Length > 0;
        var date = LimitTo(now, verification.StartedAt);
        var age = isDamaged ? TimeSpan.Zero : reuse?.OldestAge ?? TimeSpan.Zero;
        var oldest = date - TimeSpan.FromTicks(Math.Min(age.Ticks, date.UtcTicks));

        // Healed blocks are as young as fetched ones, for the release delay and for the checks after a restart.
        var since = isDamaged == pin.IsDamaged ? LimitTo(date, pin.Since) : date;
        var row = pin with
        {
            Verification = verification with { StartedAt = oldest },

            // The checks after a restart find the new copies by this date, so shared hashes must not make it older than the copy.
            CheckedAt = oldest < since && since <= date ? since : oldest,
            IsCheckUrgent = isDamaged ? !pin.IsDamaged : reuse is not null && Shared.IsOutdated(pin, reuse.Plan, oldest, now),
            Size = pin.Size > 0 || isDamaged ? pin.Size : bytes,
            Since = since,
        };
        if (reuse is not null)
            Shared.OnChecked(pin, row, reuse.Plan, reuse.TableId, now);
        index.Replace(pin, pin.State == TrackedPinState.Retained ? row : WithStateOfCopy(row));
        var startedAt = reuse is { SpansRestart: true } ? StoreLife.BeforeRestart : hash.StartedAt - age;
        var presence = isDamaged ? null : GetPresence(row, hash, reuse);
        Life.Record(hash with { CopySince = row.Since, StartedAt = startedAt, Presence = presence });
        return true;
    }

    /// <summary>
    /// Stores damage that <see cref="Verified"/> has rejected because the record was written or removed during the hash. Neither changes a
    /// block, and the copy must not count as good until its next hash. Returns false if it has been fetched or hashed again since.
    /// </summary>
    /// <param name="hashed">The row at the start of the hash.</param>
    /// <param name="hash">The result of <see cref="StoreLife.BeginHash"/>.</param>
    /// <param name="damage">The damage with its date.</param>
    /// <param name="now">The time of day.</param>
    public bool KeepDamage(TrackedPin hashed, HashEvidence hash, Verification damage, DateTimeOffset now)
    {
        // A row keeps the date of its last check or fetch through every write of its record.
        var checkedAt = hashed.CheckedAt ?? hashed.Since;
        if (!Life.Includes(hash) || !index.TryGet(hash.Cid, out var pin) || pin.CheckedAt != checkedAt || pin.IsDamaged)
            return false;
        if (pin.HasCopy)
            return Verified(hash with { CopySince = pin.Since }, damage, now);
        if (pin.InPinset && pin.State != TrackedPinState.PinQueued)
            return false;
        index.Replace(pin, pin with { Verification = damage, IsCheckUrgent = true });
        return true;
    }

    /// <summary>Returns the date of the hash by which an upload may rely on a base or a piece; null if it must be hashed first.</summary>
    /// <param name="source">The base or the piece.</param>
    /// <param name="runStart">The reading of the monotonic clock when this peer first heard of the client's run.</param>
    /// <param name="acceptsEarlier">Whether a hash from before the run counts, unless the copy is due for a check.</param>
    /// <param name="now">The time of day.</param>
    public DateTimeOffset? FindSourceHash(Cid source, TimeSpan runStart, bool acceptsEarlier, DateTimeOffset now)
    {
        if (!index.TryGet(source, out var pin)
            || pin is not { HasCopy: true, IsDamaged: false, MaxDepth: not 0, Verification.StartedAt: var date })
        {
            return null;
        }

        var isDue = pin.IsCheckUrgent || IsSelecting || settings.IsInFuture(date, now)
            || (settings.ScrubInterval > TimeSpan.Zero && now - date >= settings.ScrubInterval);
        return Life.WasHashedSince(pin, runStart) || (acceptsEarlier && !isDue) ? date : null;
    }

    /// <summary>Returns the note for a piece that a run is about to complete; null if this peer has had a copy of it.</summary>
    public AnnouncedPiece? Announce(Cid piece, DateTimeOffset now) =>
        index.TryGet(piece, out var pin) && pin.HasHadCopy ? null : new(piece, Life.Number, now);

    /// <summary>Returns whether the IPFS daemon has hashed a piece for its pin, and nothing has put the copy in doubt since.</summary>
    /// <remarks>Kubo reads every block only for a recursive pin that is no update.</remarks>
    public bool WasHashedByPin(AnnouncedPiece piece) =>
        piece.Life == Life.Number && index.TryGet(piece.Cid, out var pin)
        && pin is { HasCopy: true, IsDamaged: false, IsCheckUrgent: false, MaxDepth: < 0, PinUpdate: null };

    /// <summary>
    /// Notes that the new blocks of an upload are whole. The copy gets the date of the oldest hash that it relies on, so that a series of
    /// uploads cannot keep an old hash valid forever. It gets no evidence, so a release or a drain still hashes it.
    /// </summary>
    /// <returns>False if the copy has changed since the start of the hash, or the life has ended.</returns>
    public bool VerifiedBeyondSources(HashEvidence hash, DateTimeOffset oldest)
    {
        if (!index.TryGet(hash.Cid, out var pin) || !Life.Covers(hash, pin) || pin.IsDamaged)
            return false;
        if (pin.Verification is null)
            index.Replace(pin, pin with { Verification = new(oldest, string.Empty) });
        return true;
    }

    /// <summary>Whether a pin may have reused blocks from before a restart: it was interrupted, or the index lost its completion.</summary>
    public bool SpansRestart(TrackedPin pin, DateTimeOffset startedAt) =>
        IsBeforeRestart(pin.Created) && startedAt - _restartedAt < settings.RecentPinAge;

    /// <summary>
    /// Returns whether a pin may have been made before this peer's start, which is all that a peer with a replaced disk can know of its
    /// past. If a pin is dated more than a minute ahead, some clock is wrong, so the pin may be older than the start too.
    /// </summary>
    public bool MayPredateStart(DateTimeOffset created, DateTimeOffset now) =>
        IsBeforeRestart(created) || created - now > TimeSpan.FromMinutes(1);

    /// <remarks>Records have whole seconds, so one of the restart's own second may be younger than the restart.</remarks>
    private bool IsBeforeRestart(DateTimeOffset created) => _restartedAt - created >= TimeSpan.FromSeconds(1);

    /// <summary>A scrub may pass over blocks whose files are gone, so it leaves what an earlier check has seen.</summary>
    private BlockPresence? GetPresence(TrackedPin pin, HashEvidence hash, HashReuse? reuse)
    {
        var earlier = Life.FindPresence(pin);
        if (reuse is { Plan.Terms.HasMaxUnseenTicks: false })
            return earlier;
        return BlockPresence.Create(hash.StartedAt - new TimeSpan(reuse?.Plan.Terms.MaxUnseenTicks ?? 0), earlier, Life.Monotonic);
    }

    private void WalkStore(int limit, DateTimeOffset now)
    {
        // A row without a copy is marked too, because the IPFS daemon reads no block when it is asked for a pin that it lists already.
        var page = index.Page(_walkedUpTo, limit);
        foreach (var pin in page.Where(pin => !Life.WasHashedInStore(pin)))
            ForgetCheck(pin.Cid, now);
        _isWalkingStore = page.Count == limit;
        _walkedUpTo = _isWalkingStore ? page[^1].Cid : null;
    }

    private void WalkSelection(CheckSelection selection, int limit, DateTimeOffset now)
    {
        var page = index.PageScrubQueue(selection.After, limit);
        foreach (var pin in page)
        {
            var checkedAt = pin.CheckedAt ?? pin.Since;
            if (settings.IsInFuture(checkedAt, now))
                ForgetCheck(pin.Cid, now);
            else if (checkedAt <= selection.At && (pin.IsDamaged || pin.Since >= selection.WrittenSince))
                RequestCheck(pin.Cid);
        }

        index.Copies.LimitLastCheck(now);
        _selection = page.Count == limit ? selection with { After = ScrubPosition.FromPin(page[^1])!.Value }
            : selection.After.Queue == ScrubQueue.Routine ? selection with { After = new ScrubPosition(ScrubQueue.Damaged) }
            : null;
    }

    /// <summary>Treats an item as never hashed, and makes its check urgent. Damage stays until a hash finds the copy whole.</summary>
    private void ForgetCheck(Cid cid, DateTimeOffset now)
    {
        if (!index.TryGet(cid, out var pin))
            return;
        Shared.End(cid);
        index.Replace(pin, pin with
        {
            Verification = pin.IsDamaged ? pin.Verification : null,
            CheckedAt = pin.HasCopy ? null : pin.CheckedAt,
            Since = pin.HasCopy ? LimitTo(now, pin.Since) : pin.Since,
            IsCheckUrgent = true,
        });
    }

    private DateTimeOffset LimitTo(DateTimeOffset now, DateTimeOffset date) => settings.IsInFuture(date, now) ? now : date;

    private sealed record CheckSelection(DateTimeOffset WrittenSince, DateTimeOffset At, ScrubPosition After);
}
