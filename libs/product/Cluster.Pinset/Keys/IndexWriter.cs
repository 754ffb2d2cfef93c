using Cluster.Model;
using Cluster.Pinset.Records;
using Cluster.Storage;

namespace Cluster.Pinset.Keys;

/// <summary>Updates the secondary indexes in the batch of the row.</summary>
internal sealed class IndexWriter(WriteBatch batch)
{
    private readonly KeyBuilder _key = new();
    private KeyBuilder? _earlierKey;

    private static ReadOnlySpan<byte> Kinds => [StateKeys.ByName, StateKeys.ByExpiry, StateKeys.ByType, StateKeys.ByCreation];

    internal void Add(byte generation, PinRecordView pin, IRowWriter rows)
    {
        foreach (var kind in Kinds)
        {
            if (GetKey(_key, generation, kind, pin) is { IsEmpty: false } key)
                rows.Put(key, default);
        }

        AddAllocations(generation, pin, rows);
    }

    internal void Remove(byte generation, PinRecordView pin)
    {
        foreach (var kind in Kinds)
        {
            if (GetKey(_key, generation, kind, pin) is { IsEmpty: false } key)
                batch.Delete(key);
        }

        RemoveAllocations(generation, pin);
    }

    /// <summary>Handles a new record of a listed pin. Most keys stay the same, as in a move, and are not written again.</summary>
    internal void Replace(byte generation, PinRecordView before, PinRecordView after)
    {
        foreach (var kind in Kinds)
        {
            var earlier = GetKey(_earlierKey ??= new(), generation, kind, before);
            var key = GetKey(_key, generation, kind, after);
            if (key.SequenceEqual(earlier))
                continue;
            if (!earlier.IsEmpty)
                batch.Delete(earlier);
            if (!key.IsEmpty)
                batch.Put(key, default);
        }

        RemoveAllocations(generation, before);
        AddAllocations(generation, after, batch);
    }

    /// <summary>Returns the key of a pin in an index, which is empty if that index leaves the pin out.</summary>
    private static ReadOnlySpan<byte> GetKey(KeyBuilder key, byte generation, byte kind, PinRecordView pin) => kind switch
    {
        StateKeys.ByName when !pin.Name.IsEmpty => key.Begin(generation, kind).AddPinName(pin.Name).Add(pin.Cid).Span,
        StateKeys.ByExpiry when pin.HasExpiry => key.Begin(generation, kind).AddTime(pin.ExpireAt).Add(pin.Cid).Span,
        StateKeys.ByType when pin.Type != PinType.Data => key.Begin(generation, kind).Add((byte)pin.Type.ToStoredIndex()).Add(pin.Cid).Span,
        StateKeys.ByCreation => key.Begin(generation, kind).AddTime(pin.Created).Add(pin.Cid).Span,
        _ => [],
    };

    private void AddAllocations(byte generation, PinRecordView pin, IRowWriter rows)
    {
        if (!pin.HasAllocations)
            return;
        if (pin.HasLeavingPeers)
            rows.Put(_key.Begin(generation, StateKeys.Moving).Add(pin.Cid).Span, default);
        foreach (var peer in pin.Allocations)
            rows.Put(_key.Begin(generation, StateKeys.ByAllocation).AddPeer(peer).Add(pin.Cid).Span, default);
    }

    private void RemoveAllocations(byte generation, PinRecordView pin)
    {
        if (!pin.HasAllocations)
            return;
        if (pin.HasLeavingPeers)
            batch.Delete(_key.Begin(generation, StateKeys.Moving).Add(pin.Cid).Span);
        foreach (var peer in pin.Allocations)
            batch.Delete(_key.Begin(generation, StateKeys.ByAllocation).AddPeer(peer).Add(pin.Cid).Span);
    }
}
