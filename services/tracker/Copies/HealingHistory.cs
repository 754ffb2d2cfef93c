using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Tracker.Copies;

/// <summary>The latest healings, for the report of a scrub and for events. They are kept in memory only. Thread-safe.</summary>
public sealed class HealingHistory(TimeProvider timeProvider)
{
    private const int MaxKept = 1024;
    private const int MaxDamageLength = 200;

    private readonly Lock _lock = new();
    private readonly Queue<Healing> _healings = new();
    private readonly HashSet<Cid> _healedCids = [];
    private long _lastNumber;
    private ulong _healedCount;

    /// <summary>Resets the counts, for a scrub of one copy or, with null, of all.</summary>
    public void OnScrubStarted(Cid? cid)
    {
        lock (_lock)
        {
            if (cid is null)
                _healedCount = 0;
            else
                _healedCids.Remove(cid.Value);
        }
    }

    /// <summary>Records a healing together with the stored result, so that no reader sees a whole copy without its healing.</summary>
    /// <param name="cid">The content.</param>
    /// <param name="damage">The damage that the copy had.</param>
    /// <param name="storeResult">Stores that the copy is whole. Nothing is recorded if it returns false.</param>
    public bool TryRecord(Cid cid, string damage, Func<bool> storeResult)
    {
        lock (_lock)
        {
            if (!storeResult())
                return false;

            // The time makes the numbers of a new process greater than those that readers have seen.
            _lastNumber = Math.Max(_lastNumber + 1, timeProvider.GetUtcNow().UtcTicks);
            if (_healings.Count == MaxKept)
                _healedCids.Remove(_healings.Dequeue().Cid.ToCid());
            var shortened = damage.Length > MaxDamageLength ? damage[..MaxDamageLength] : damage;
            _healings.Enqueue(new Healing { Number = _lastNumber, Cid = cid.ToByteString(), Damage = shortened });
            _healedCids.Add(cid);
            _healedCount++;
            return true;
        }
    }

    /// <summary>Returns the number of healings since the last scrub of one copy or, with null, of all.</summary>
    public ulong Count(Cid? cid)
    {
        lock (_lock)
            return cid is null ? _healedCount : _healedCids.Contains(cid.Value) ? 1UL : 0;
    }

    /// <summary>Returns the oldest healings with a greater number.</summary>
    public IReadOnlyList<Healing> ListAfter(long number)
    {
        lock (_lock)
            return [.. _healings.Where(healing => healing.Number > number).Take(CopyLimits.MaxCids)];
    }
}
