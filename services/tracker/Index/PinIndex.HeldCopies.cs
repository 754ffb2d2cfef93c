using Cluster.Tracker.Evidence;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    private const long NoTable = long.MinValue;

    private readonly Dictionary<Cid, HeldCopy?> _pendingHeldCopies = [];

    /// <inheritdoc/>
    public ScrubState Scrubs
    {
        get => field ??= _database.GetBytes(ScrubsKey) is { } bytes
            ? new(GetTime(bytes, 0), GetNumber(bytes, 1), GetNumber(bytes, 2), GetNumber(bytes, 3))
            : new();
        set
        {
            _batch.Put(ScrubsKey, EncodeNumbers(value.HashesSince.UtcTicks, value.TableId, value.FilledUpTo, value.DamageNumber));
            field = value;
            _dirty = true;
        }
    }

    private static ReadOnlySpan<byte> ScrubsKey => "mscrubs"u8;

    /// <inheritdoc/>
    public HeldCopy? FindHeldCopy(Cid cid)
    {
        if (_pendingHeldCopies.TryGetValue(cid, out var pending))
            return pending;
        return _database.GetBytes(IndexKeys.HeldCopy(cid)) is not { } bytes
            ? null
            : new(cid, (ulong)GetNumber(bytes, 0), GetTime(bytes, 1), GetNumber(bytes, 2) != 0)
            {
                HashesSince = GetTime(bytes, 3),
                AskedSince = GetTime(bytes, 4),
                AskedAt = GetTime(bytes, 5),
                TableId = GetNumber(bytes, 6) is var table and not NoTable ? table : null,
            };
    }

    /// <inheritdoc/>
    public HeldCopy? FindHeldCopy(ulong number) =>
        _database.GetBytes(IndexKeys.CopyNumber(number)) is { } cid && FindHeldCopy(Cid.FromBytes(cid)) is { } held && held.Number == number
            ? held
            : null;

    /// <inheritdoc/>
    public void PutHeldCopy(HeldCopy copy)
    {
        if (FindHeldCopy(copy.Cid)?.Number != copy.Number)
        {
            DeleteHeldCopy(copy.Cid);
            _batch.Put(IndexKeys.CopyNumber(copy.Number), copy.Cid.Bytes);
        }

        _batch.Put(IndexKeys.HeldCopy(copy.Cid), EncodeNumbers(
            (long)copy.Number, copy.CopySince.UtcTicks, copy.IsDirect ? 1 : 0, copy.HashesSince.UtcTicks, copy.AskedSince.UtcTicks,
            copy.AskedAt.UtcTicks, copy.TableId ?? NoTable));
        _pendingHeldCopies[copy.Cid] = copy;
        _dirty = true;
    }

    /// <inheritdoc/>
    public void DeleteHeldCopy(Cid cid)
    {
        if (FindHeldCopy(cid) is not { } held)
            return;
        _batch.Delete(IndexKeys.CopyNumber(held.Number));
        _batch.Delete(IndexKeys.HeldCopy(cid));
        _pendingHeldCopies[cid] = null;
        _dirty = true;
    }

    private static DateTimeOffset GetTime(byte[] bytes, int place) => new(GetNumber(bytes, place), TimeSpan.Zero);
}
