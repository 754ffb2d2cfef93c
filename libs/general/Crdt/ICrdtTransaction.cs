using System.Diagnostics.CodeAnalysis;

namespace Crdt;

/// <summary>
/// The ordered key-value store beneath, as one transaction sees it: reads include the transaction's own writes. The owner commits it; what
/// belongs together (the pinset's indexes, sequence numbers) can ride in the same one. The core's keys start with an ASCII letter; the
/// owner puts its own prefix before them.
/// </summary>
public interface ICrdtTransaction
{
    /// <summary>Reads the value of a key.</summary>
    bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out byte[]? value);

    /// <summary>Sets a key.</summary>
    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Removes a key; harmless when it is absent.</summary>
    void Delete(ReadOnlySpan<byte> key);

    /// <summary>Returns all entries whose keys have a prefix, in the order of the keys' bytes.</summary>
    IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlyMemory<byte> prefix);

    /// <summary>Returns those of them from a key on, which has the prefix. Writes during a scan must not concern keys ahead of it.</summary>
    IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> start) =>
        Scan(prefix).SkipWhile(row => start.Span.SequenceCompareTo(row.Key) > 0);

    /// <summary>Removes all keys with a prefix.</summary>
    void DeletePrefix(ReadOnlySpan<byte> prefix)
    {
        foreach (var (key, _) in Scan(prefix.ToArray())) Delete(key);
    }
}
