using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Evidence;

/// <summary>
/// The period since the tracker or the IPFS daemon last started, with the hashes that were made in it. Between two lives, a power cut may
/// have emptied blocks or a disk may have been exchanged. Does no I/O. Not thread-safe.
/// </summary>
public sealed class StoreLife(IPinIndex index, TrackerOptions options)
{
    /// <summary>The start of a hash that has relied on an earlier life. It shows only that the copy was hashed in this store.</summary>
    public static readonly TimeSpan BeforeRestart = TimeSpan.MinValue;

    private long _number = index.Store.LastLife + 1;
    private DateTimeOffset _now;
    private long _startedAt;
    private TimeSpan _monotonic;
    private TimeSpan _lastClockStep;

    /// <summary>The number of this life.</summary>
    public long Number => _number;

    /// <summary>Tells this life from all others, also from those whose numbers were never stored.</summary>
    public string Name => $"{_startedAt} {_number}";

    /// <summary>The last reading of the monotonic clock.</summary>
    public TimeSpan Monotonic => _monotonic;

    /// <summary>Takes the readings of both clocks. Returns whether the time of day was set back since the last call.</summary>
    public bool SetTime(DateTimeOffset now, TimeSpan monotonic)
    {
        var step = now - _now - (monotonic - _monotonic);
        if (_now == default || step.Duration() > options.ClockTolerance)
            _lastClockStep = monotonic;
        _startedAt = _startedAt == 0 ? now.UtcTicks : _startedAt;
        _now = now;
        _monotonic = monotonic;
        return step < -options.ClockTolerance;
    }

    /// <summary>Begins the next life. Returns whether its store is another one than that of the last life.</summary>
    public bool Begin(string ipfsId)
    {
        _number++;
        var id = $"{ipfsId} {options.StoreMarks}";
        if (id == index.Store.Id)
            return false;
        var isExchanged = index.Store.Id.Length > 0;
        index.Store = new KnownStore(id, FirstLife: isExchanged ? _number : 0, LastLife: _number, IsUnchecked: isExchanged);
        return isExchanged;
    }

    /// <summary>Returns the evidence that a hash which begins now will give.</summary>
    public HashEvidence BeginHash(TrackedPin pin) => new(pin.Cid, pin.Since, _number, _monotonic);

    /// <summary>Returns whether a hash was begun in this life.</summary>
    public bool Includes(HashEvidence hash) => hash.Life == _number;

    /// <summary>Returns whether a hash is about the present copy of an item, and was begun in this life.</summary>
    public bool Covers(HashEvidence hash, TrackedPin pin) => Includes(hash) && hash.CopySince == pin.Since && pin.HasCopy;

    /// <summary>Stores a completed hash. The number of the life is stored with it, so that no later process uses that again.</summary>
    public void Record(HashEvidence hash)
    {
        if (index.Store.LastLife < hash.Life)
            index.Store = index.Store with { LastLife = hash.Life };
        index.PutHash(hash);
    }

    /// <summary>Returns the age of the last hash of a copy; null if this life has none.</summary>
    public TimeSpan? GetHashAge(TrackedPin pin) =>
        index.FindHash(pin.Cid) is { } hash && Covers(hash, pin) && hash.StartedAt != BeforeRestart ? _monotonic - hash.StartedAt : null;

    /// <summary>Returns the last check of this life that has seen every block of a copy; null if there is none.</summary>
    public BlockPresence? FindPresence(TrackedPin pin) => index.FindHash(pin.Cid) is { } hash && Covers(hash, pin) ? hash.Presence : null;

    /// <summary>Handles the start of a move, whose release must not rely on what was seen for an earlier one.</summary>
    public void ForgetPresence(TrackedPin pin)
    {
        if (index.FindHash(pin.Cid) is { Presence: not null } hash)
            index.PutHash(hash with { Presence = null });
    }

    /// <summary>Returns whether a hash of a copy was begun in this life, at or after a reading of <see cref="Monotonic"/>.</summary>
    public bool WasHashedSince(TrackedPin pin, TimeSpan start) => GetHashAge(pin) <= _monotonic - start;

    /// <summary>Returns whether an item was hashed in the present store, in any life.</summary>
    public bool WasHashedInStore(TrackedPin pin) => index.FindHash(pin.Cid)?.Life >= index.Store.FirstLife;

    /// <summary>Returns the time for which a copy has certainly existed.</summary>
    /// <remarks>
    /// Since the last step of the time of day, or the start of the process, both clocks have run alike. A date within that period thus
    /// gives the age. Any other date, even one in the future, was written before the period and proves only its length.
    /// </remarks>
    public TimeSpan GetCopyAge(TrackedPin pin)
    {
        var byDate = _now - pin.Since;
        var steady = _monotonic - _lastClockStep;
        return byDate > steady || options.IsInFuture(pin.Since, _now) ? steady : byDate;
    }
}
