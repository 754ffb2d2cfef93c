using System.Diagnostics.CodeAnalysis;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// A transaction of the replicated set: writes go to a batch that the owner commits, and reads return them immediately. Reading a key without pending
/// writes costs one lookup. Not thread-safe.
/// </summary>
public sealed class CrdtTransaction : ICrdtTransaction
{
    private readonly Database _database;
    private readonly WriteBatch _batch;
    private readonly Dictionary<byte[], byte[]?> _staged = new(ByteArrayComparer.Instance); // without the first byte; null: removed
    private readonly Dictionary<byte[], byte[]?>.AlternateLookup<ReadOnlySpan<byte>> _lookup;
    private readonly List<byte[]> _deletedPrefixes = [];
    private SortedSet<byte[]>? _sorted; // the staged keys, from the first scan on
    private byte[] _key = new byte[256];

    /// <param name="database">What is committed.</param>
    /// <param name="batch">Where the writes go.</param>
    /// <param name="firstByte">Put before every key; see <c>PinTransaction.CompanionKeys</c>.</param>
    public CrdtTransaction(Database database, WriteBatch batch, byte firstByte)
    {
        _database = database;
        _batch = batch;
        _key[0] = firstByte;
        _lookup = _staged.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>Whether writes reach the batch only with <see cref="Flush"/>, each key once. Thousands of nodes may change one key.</summary>
    public bool DefersWrites { get; init; }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out byte[]? value)
    {
        if (_lookup.TryGetValue(key, out value))
            return value is not null;
        value = IsInDeletedPrefix(key) ? null : _database.GetBytes(WithPrefix(key));
        return value is not null;
    }

    /// <inheritdoc/>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!DefersWrites)
            _batch.Put(WithPrefix(key), value);
        _lookup[key] = value.ToArray();
        _sorted?.Add(key.ToArray());
    }

    /// <inheritdoc/>
    public void Delete(ReadOnlySpan<byte> key)
    {
        if (!DefersWrites)
            _batch.Delete(WithPrefix(key));
        _lookup[key] = null;
        _sorted?.Add(key.ToArray());
    }

    /// <inheritdoc/>
    public void DeletePrefix(ReadOnlySpan<byte> prefix)
    {
        _batch.DeletePrefix(WithPrefix(prefix));
        _deletedPrefixes.Add(prefix.ToArray());
        foreach (var (key, _) in GetStaged(prefix.ToArray(), prefix.ToArray()))
            _staged[key] = null;
    }

    /// <summary>Adds the deferred writes to the batch.</summary>
    public void Flush()
    {
        foreach (var (key, value) in _staged)
        {
            if (value is null)
                _batch.Delete(WithPrefix(key));
            else
                _batch.Put(WithPrefix(key), value);
        }
    }

    /// <inheritdoc/>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlyMemory<byte> prefix) => Scan(prefix, prefix);

    /// <inheritdoc/>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> start)
    {
        var staged = GetStaged(prefix, start);
        var next = 0;
        var end = KeyRange.EndOfPrefix(WithPrefix(prefix.Span));
        using var cursor = _database.CreateCursor(CursorRange.FromRange(WithPrefix(start.Span), end), fillCache: false);
        while (cursor.MoveNext())
        {
            var (key, value) = (cursor.Key[1..].ToArray(), cursor.Value.ToArray());
            for (; next < staged.Length && ByteArrayComparer.Order.Compare(staged[next].Key, key) < 0; next++)
            {
                if (staged[next].Value is { } written)
                    yield return new(staged[next].Key, written);
            }

            if ((next == staged.Length || !key.AsSpan().SequenceEqual(staged[next].Key)) && !IsInDeletedPrefix(key))
                yield return new(key, value);
        }

        for (; next < staged.Length; next++)
        {
            if (staged[next].Value is { } written)
                yield return new(staged[next].Key, written);
        }
    }

    /// <summary>The owner has written the batch and cleared it: what was staged is read from the database from now on.</summary>
    public void Written()
    {
        _staged.Clear();
        _deletedPrefixes.Clear();
        _sorted = null;
    }

    private (byte[] Key, byte[]? Value)[] GetStaged(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> start)
    {
        if (_staged.Count == 0)
            return [];
        _sorted ??= new(_staged.Keys, ByteArrayComparer.Order);
        var keys = _sorted.GetViewBetween(start.ToArray(), KeyRange.EndOfPrefix(prefix.Span) ?? [byte.MaxValue]);
        return [.. keys.Where(key => key.AsSpan().StartsWith(prefix.Span)).Select(key => (key, _staged[key]))];
    }

    private bool IsInDeletedPrefix(ReadOnlySpan<byte> key)
    {
        foreach (var prefix in _deletedPrefixes)
        {
            if (key.StartsWith(prefix))
                return true;
        }

        return false;
    }

    private ReadOnlySpan<byte> WithPrefix(ReadOnlySpan<byte> key)
    {
        if (key.Length >= _key.Length)
            Array.Resize(ref _key, key.Length * 2);
        key.CopyTo(_key.AsSpan(1));
        return _key.AsSpan(0, key.Length + 1);
    }
}
