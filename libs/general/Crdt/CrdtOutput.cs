namespace Crdt;

/// <summary>A changed or removed value of a key.</summary>
/// <param name="Key">Datastore key with its leading slash.</param>
/// <param name="Value">The new value; null if removed.</param>
/// <param name="Existed">Whether the key had a value before.</param>
/// <param name="Restored">Whether a removal uncovered an older addition that survives. go-ds-crdt does not report those.</param>
/// <param name="Note">The note of a removal's tombstone.</param>
public readonly record struct KeyChange(string Key, ReadOnlyMemory<byte>? Value, bool Existed, bool Restored, string Note = "");

/// <summary>Actions that the core requests after an input, in this order: report changes (with the transaction), fetch blocks, broadcast heads.</summary>
public sealed class CrdtOutput
{
    /// <summary>Changes of the set, in order; several of one key are possible.</summary>
    public List<KeyChange> Changes { get; } = [];

    /// <summary>Keys that are not among the changes, but got an addition which lost against their value, or were passed by a state merge.</summary>
    public List<string> Outranked { get; } = [];

    /// <summary>Blocks to fetch from other replicas; report each with <c>BlockArrived</c> or <c>BlockUnavailable</c>.</summary>
    public List<BlockId> Fetches { get; } = [];

    /// <summary>Heads to announce in one broadcast.</summary>
    public List<BlockId> Broadcast { get; } = [];

    /// <summary>Nodes merged, in order.</summary>
    public List<BlockId> Merged { get; } = [];
}
