namespace Cluster.Tracker.Operations;

/// <summary>Sums over the copies of an index. One thread writes; any may read a single value.</summary>
public sealed class CopyTotals
{
    private const int Queues = 4;
    private const int SizedAt = 2 * Queues;
    private const int RetainedAt = SizedAt + 1;
    private const int LastCheckAt = SizedAt + 2;

    private readonly long[] _values = new long[LastCheckAt + 1];

    /// <summary>Number of copies.</summary>
    public long Count => _values[..Queues].Sum();

    /// <summary>Sum of the known sizes.</summary>
    public long Bytes => _values[Queues..SizedAt].Sum();

    /// <summary>Mean of the known sizes; 0 if none is known.</summary>
    public long MeanSize => Bytes / Math.Max(1, _values[SizedAt]);

    /// <summary>Sum of the known sizes of retained and superseded items.</summary>
    public long RetainedBytes => _values[RetainedAt];

    /// <summary>Number of damaged copies.</summary>
    public long Damaged => GetCount(ScrubQueue.Healing) + GetCount(ScrubQueue.Damaged);

    /// <summary>Latest time at which a copy was fetched or hashed. An outage began after it.</summary>
    public DateTimeOffset LastCheck => new(_values[LastCheckAt], TimeSpan.Zero);

    /// <summary>Number of times that a copy entered another queue than the routine one. Not stored.</summary>
    public long Arrivals { get; private set; }

    /// <summary>The values in the order in which they are stored.</summary>
    internal Span<long> Values => _values;

    /// <summary>Returns the number of copies in a queue.</summary>
    public long GetCount(ScrubQueue queue) => _values[(int)queue];

    /// <summary>Returns the sum of the known sizes in a queue.</summary>
    public long GetBytes(ScrubQueue queue) => _values[Queues + (int)queue];

    /// <summary>Takes back a <see cref="LastCheck"/> that a wrong clock has put into the future.</summary>
    public void LimitLastCheck(DateTimeOffset now) => _values[LastCheckAt] = Math.Min(_values[LastCheckAt], now.UtcTicks);

    /// <summary>Applies the change of a row.</summary>
    public void Replace(TrackedPin? before, TrackedPin? after)
    {
        var left = Add(before, -1);
        if (Add(after, 1) is not { } entered)
            return;
        _values[LastCheckAt] = Math.Max(_values[LastCheckAt], (after!.CheckedAt ?? after.Since).UtcTicks);
        if (entered != left && entered != ScrubQueue.Routine)
            Arrivals++;
    }

    private ScrubQueue? Add(TrackedPin? pin, int sign)
    {
        if (pin is { State: TrackedPinState.Retained or TrackedPinState.Deferred })
            _values[RetainedAt] += sign * pin.Size;
        if (ScrubPosition.FromPin(pin) is not { Queue: var queue })
            return null;
        _values[(int)queue] += sign;
        _values[Queues + (int)queue] += sign * pin!.Size;
        _values[SizedAt] += pin.Size > 0 ? sign : 0;
        return queue;
    }
}
