using System.Buffers.Binary;
using Cluster.Contracts;
using Ipld;

namespace Cluster.RestClient;

/// <summary>
/// The fingerprints of the blocks that need not be sent, as far as they have arrived, and of those that the upload has met. A block that is
/// both takes one slot, and a slot costs about 11 bytes, where a <see cref="HashSet{T}"/> of CIDs takes over 100. Thread-safe.
/// </summary>
internal sealed class KnownBlockSet
{
    /// <summary>Enough for a base and for the pieces of the largest upload.</summary>
    private const int MaxListed = 2 * DeltaFormat.MaxBlocks;

    // The lowest bits of a slot replace those of its fingerprint. An empty slot is 0.
    private const ulong Listed = 1;
    private const ulong Met = 2;
    private const ulong Flags = Listed | Met;

    private readonly Lock _lock = new();

    // The highest byte of a fingerprint selects one of these hash tables, so that growing never copies more than a small part.
    private readonly (ulong[] Slots, int Count)[] _tables = [.. Enumerable.Range(0, 256).Select(static _ => (new ulong[8], 0))];
    private readonly TaskCompletionSource _firstAdded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _listed;

    public Task FirstAdded => _firstAdded.Task;

    public bool IsEmpty => !FirstAdded.IsCompleted;

    public void Add(ReadOnlySpan<byte> list)
    {
        lock (_lock)
        {
            for (; list.Length >= DeltaFormat.FingerprintBytes && _listed < MaxListed; list = list[DeltaFormat.FingerprintBytes..])
                _listed += TrySet(BinaryPrimitives.ReadUInt64BigEndian(list), Listed) ? 1 : 0;
            if (_listed > 0)
                _firstAdded.TrySetResult();
        }
    }

    /// <summary>Adds a block that the client knows the base to have.</summary>
    public void Add(Cid block)
    {
        Span<byte> list = stackalloc byte[DeltaFormat.FingerprintBytes];
        BinaryPrimitives.WriteUInt64BigEndian(list, DeltaFormat.GetFingerprint(block));
        Add(list);
    }

    /// <summary>Returns whether a list has named a block.</summary>
    public bool Contains(Cid block)
    {
        var fingerprint = DeltaFormat.GetFingerprint(block);
        lock (_lock)
            return (Find(_tables[fingerprint >> 56].Slots, fingerprint) & Listed) != 0;
    }

    /// <summary>Notes that the upload has a block. Returns false if it has met that one before.</summary>
    public bool TryMeet(Cid block)
    {
        var fingerprint = DeltaFormat.GetFingerprint(block);
        lock (_lock)
            return TrySet(fingerprint, Met);
    }

    /// <summary>Returns the slot of a fingerprint, or the empty one in which it belongs.</summary>
    private static ref ulong Find(ulong[] slots, ulong fingerprint)
    {
        var index = (int)(((fingerprint >> 8) & uint.MaxValue) * (ulong)slots.Length >> 32);
        while (slots[index] != 0 && (slots[index] ^ fingerprint) > Flags)
            index = index + 1 == slots.Length ? 0 : index + 1;
        return ref slots[index];
    }

    private bool TrySet(ulong fingerprint, ulong flag)
    {
        ref var table = ref _tables[fingerprint >> 56];
        if (table.Count >= table.Slots.Length * 4 / 5)
        {
            var larger = new ulong[table.Slots.Length * 5 / 4];
            foreach (var used in table.Slots.Where(static slot => slot != 0))
                Find(larger, used) = used;
            table.Slots = larger;
        }

        ref var slot = ref Find(table.Slots, fingerprint);
        var before = slot;
        slot |= (fingerprint & ~Flags) | flag;
        table.Count += before == 0 ? 1 : 0;
        return (before & flag) == 0;
    }
}
