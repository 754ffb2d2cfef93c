using System.Diagnostics.CodeAnalysis;

namespace Crdt;

/// <summary>
/// The store of a new replica in which each key is written once. Blocks and records of keys are never read then, and go straight to the
/// output. The few other rows stay in memory until <see cref="Complete"/>. Not thread-safe.
/// </summary>
public sealed class FirstWriteStore(Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> output) : ICrdtTransaction
{
    private static readonly byte BlockPrefix = CrdtKeys.Block(default)[0];

    private readonly SortedDictionary<byte[], byte[]> _rows = new(Comparer<byte[]>.Create(static (a, b) => a.SequenceCompareTo(b)));

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out byte[]? value)
    {
        value = null;
        return !IsFinal(key) && _rows.TryGetValue(key.ToArray(), out value);
    }

    /// <inheritdoc/>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (IsFinal(key))
            output(key, value);
        else
            _rows[key.ToArray()] = value.ToArray();
    }

    /// <inheritdoc/>
    public void Delete(ReadOnlySpan<byte> key) =>
        _rows.Remove(IsFinal(key) ? throw new InvalidOperationException("a row in the output cannot be deleted") : key.ToArray());

    /// <inheritdoc/>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlyMemory<byte> prefix) =>
        [.. _rows.Where(row => row.Key.AsSpan().StartsWith(prefix.Span))];

    /// <summary>Writes the remaining rows.</summary>
    public void Complete()
    {
        foreach (var (key, value) in _rows)
            output(key, value);
    }

    private static bool IsFinal(ReadOnlySpan<byte> key) => key[0] == BlockPrefix || key.StartsWith(CrdtKeys.KeyRecords);
}
