using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Copies;

/// <summary>The state of a pass over some copies.</summary>
/// <param name="Bytes">What the pass has to read at most.</param>
/// <param name="RemainingBytes">The part of that which is left.</param>
/// <param name="TimeLeft">The time for it at the present rate; zero if that is unknown.</param>
public readonly record struct PassProgress(long Bytes, long RemainingBytes, TimeSpan TimeLeft);

/// <summary>
/// Estimates how far the checks are, also within one large copy. The sizes of versions add up to far more than the store, of which a pass
/// reads each block once, so the size of the store limits the estimate. Does no I/O. Thread-safe.
/// </summary>
public sealed class ScrubProgress(TimeProvider timeProvider)
{
    private static readonly TimeSpan RateInterval = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<Cid, CheckProgress> _running = [];
    private (long At, long Read)? _base;
    private (long At, long Read) _next;
    private long _storeBytes;
    private long _readBytes;
    private double _bytesPerSecond;

    /// <summary>The routine checks that are due, with the sum of their sizes.</summary>
    public (long Count, long Bytes) Due
    {
        get
        {
            lock (_lock)
                return field;
        }

        set
        {
            lock (_lock)
                field = value;
        }
    }

    /// <summary>Takes the connector's report on a running check.</summary>
    public void Update(Cid cid, GetCheckProgressResponse report)
    {
        lock (_lock)
        {
            if (report.Checks.Where(check => check.Cid.ToCid() == cid).MaxBy(static check => check.CoveredBytes) is not { } check)
                return;
            _readBytes += Math.Max(0, check.ReadBytes - (_running.GetValueOrDefault(cid)?.ReadBytes ?? 0));
            (_running[cid], _storeBytes) = (check, report.StoreBytes);
            var now = (At: timeProvider.GetTimestamp(), Read: _readBytes);
            if (_base is null || timeProvider.GetElapsedTime(_next.At, now.At) >= RateInterval)
                (_base, _next) = (_base is null ? now : _next, now);
            if (timeProvider.GetElapsedTime(_base.Value.At, now.At).TotalSeconds is > 0 and var seconds)
                _bytesPerSecond = (now.Read - _base.Value.Read) / seconds;
        }
    }

    /// <summary>Notes the end of a check. The pass ends with the last one.</summary>
    public void End(Cid cid, long readBytes, bool isLast)
    {
        lock (_lock)
        {
            _running.Remove(cid, out var check);
            _readBytes += Math.Max(0, readBytes - (check?.ReadBytes ?? 0));
            if (isLast && _running.Count == 0)
                (_base, _readBytes, _bytesPerSecond) = (null, 0, 0);
        }
    }

    /// <summary>Returns the state of a pass.</summary>
    /// <param name="bytes">The sum of the sizes of its copies.</param>
    /// <param name="remainingBytes">The same for the copies that are not done.</param>
    /// <param name="find">Returns the row of a copy if it belongs to the pass.</param>
    public PassProgress Describe(long bytes, long remainingBytes, Func<Cid, TrackedPin?> find)
    {
        lock (_lock)
        {
            // An upload has no size before its first check, but it is no larger than the store.
            var running = _running.Select(each => (Pin: find(each.Key), Covered: each.Value.CoveredBytes))
                .Where(static each => each.Pin is not null).Select(static each => (each.Pin!.Size, each.Covered)).ToList();
            var covered = running.Sum(static each => each.Size > 0 ? Math.Min(each.Size, each.Covered) : 0);
            var (total, left) = (bytes, Math.Max(0, remainingBytes - covered));
            if (_storeBytes > 0 && (left > 0 || running.Count > 0))
            {
                var isUnsized = running.Exists(static each => each.Size == 0);
                var done = running.Select(static each => each.Covered).Append(_readBytes).Max();
                var ofStore = Math.Max(_storeBytes - done, running.Sum(static each => each.Size) - covered);
                (total, left) = isUnsized ? (_storeBytes, ofStore) : (Math.Min(total, _storeBytes), Math.Min(left, ofStore));
            }

            var seconds = _bytesPerSecond > 0 ? Math.Min(Math.Ceiling(left / _bytesPerSecond), int.MaxValue) : 0;
            return new(Math.Max(total, left), left, TimeSpan.FromSeconds(seconds));
        }
    }
}
