using System.Diagnostics.CodeAnalysis;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.CrdtStore;

/// <summary>Read-only access to the committed replicated set. Thread-safe.</summary>
public sealed class CrdtStoreReader(PinStore store) : ICrdtTransaction
{
    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out byte[]? value)
    {
        using var found = Get(key);
        value = found.Found ? found.Span.ToArray() : null;
        return value is not null;
    }

    /// <summary>Bytes of the value of a key, which is not copied; null when there is none.</summary>
    public int? SizeOf(ReadOnlySpan<byte> key)
    {
        using var value = Get(key);
        return value.Found ? value.Span.Length : null;
    }

    /// <inheritdoc/>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlyMemory<byte> prefix)
    {
        using var cursor = Walk(prefix.Span);
        while (cursor.MoveNext())
            yield return new(cursor.Key[1..].ToArray(), cursor.Value.ToArray());
    }

    /// <summary>Not possible.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => throw new NotSupportedException("a reader does not write");

    /// <summary>Not possible.</summary>
    public void Delete(ReadOnlySpan<byte> key) => throw new NotSupportedException("a reader does not write");

    // A replacement of the state removes the old keys: repeat a failed lookup with the new prefix.
    private PinnableSlice Get(ReadOnlySpan<byte> key)
    {
        Span<byte> buffer = stackalloc byte[256];
        while (true)
        {
            var epoch = store.Totals.Epoch;
            var value = store.Database.Get(WithPrefix(key, buffer));
            if (value.Found || epoch.Equals(store.Totals.Epoch))
                return value;
        }
    }

    private Cursor Walk(ReadOnlySpan<byte> prefix)
    {
        while (true)
        {
            var epoch = store.Totals.Epoch;
            var cursor = store.Database.CreateCursor(CursorRange.Prefix([store.DagKeyPrefix, .. prefix]), fillCache: false);
            if (epoch.Equals(store.Totals.Epoch))
                return cursor;
            cursor.Dispose();
        }
    }

    private ReadOnlySpan<byte> WithPrefix(ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        var full = key.Length < buffer.Length ? buffer[..(key.Length + 1)] : new byte[key.Length + 1];
        full[0] = store.DagKeyPrefix;
        key.CopyTo(full[1..]);
        return full;
    }
}
