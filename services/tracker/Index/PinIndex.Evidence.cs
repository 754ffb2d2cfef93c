using System.Buffers.Binary;
using System.Text;
using Cluster.Tracker.Evidence;
using Ipld;

namespace Cluster.Tracker.Index;

// Hashes are stored because a drain may need millions of them. They have keys of their own, because few copies have one.
public sealed partial class PinIndex
{
    private const int NumbersLength = 3 * sizeof(long);

    private readonly Dictionary<Cid, HashEvidence?> _pendingHashes = [];

    /// <inheritdoc/>
    public KnownStore Store
    {
        get => field ??= ReadStore();
        set
        {
            var numbers = EncodeNumbers(value.FirstLife, value.LastLife, value.IsUnchecked ? 1 : 0);
            _batch.Put(StoreKey, [.. numbers, .. Encoding.UTF8.GetBytes(value.Id)]);
            field = value;
            _dirty = true;
        }
    }

    private static ReadOnlySpan<byte> StoreKey => "mstore"u8;

    /// <inheritdoc/>
    public HashEvidence? FindHash(Cid cid)
    {
        if (_pendingHashes.TryGetValue(cid, out var pending))
            return pending;
        if (_database.GetBytes(IndexKeys.Hash(cid)) is not { } bytes)
            return null;
        return new(cid, new DateTimeOffset(GetNumber(bytes, 0), TimeSpan.Zero), GetNumber(bytes, 1), GetTime(2))
        {
            Presence = bytes.Length > NumbersLength ? new(GetTime(3), GetTime(4), GetTime(5)) : null,
        };

        TimeSpan GetTime(int place) => new(GetNumber(bytes, place));
    }

    /// <inheritdoc/>
    public void PutHash(HashEvidence hash)
    {
        long[] presence = hash.Presence is { } seen ? [seen.SeenSince.Ticks, seen.AskedSince.Ticks, seen.EndedAt.Ticks] : [];
        _batch.Put(IndexKeys.Hash(hash.Cid), EncodeNumbers([hash.CopySince.UtcTicks, hash.Life, hash.StartedAt.Ticks, .. presence]));
        _pendingHashes[hash.Cid] = hash;
        _dirty = true;
    }

    private static byte[] EncodeNumbers(params ReadOnlySpan<long> numbers)
    {
        var bytes = new byte[numbers.Length * sizeof(long)];
        for (var i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(i * sizeof(long)), numbers[i]);
        return bytes;
    }

    private static long GetNumber(byte[] bytes, int place) => BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(place * sizeof(long)));

    private void DeleteHash(Cid cid)
    {
        _batch.Delete(IndexKeys.Hash(cid));
        _pendingHashes[cid] = null;
    }

    private KnownStore ReadStore() => _database.GetBytes(StoreKey) is { } bytes
        ? new(Encoding.UTF8.GetString(bytes.AsSpan(NumbersLength)), GetNumber(bytes, 0), GetNumber(bytes, 1), GetNumber(bytes, 2) != 0)
        : new();
}
