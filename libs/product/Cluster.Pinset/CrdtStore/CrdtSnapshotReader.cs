using System.Diagnostics.CodeAnalysis;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.CrdtStore;

/// <summary>Read-only access to the CRDT store at one moment. Thread-safe.</summary>
public sealed class CrdtSnapshotReader(StateSnapshot snapshot) : ICrdtTransaction
{
    private readonly byte _prefix = PinStore.GetDagKeyPrefix(snapshot.Totals.Generation);

    public bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out byte[]? value) =>
        (value = snapshot.Database.GetBytes([_prefix, .. key], snapshot.Native)) is not null;

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlyMemory<byte> prefix)
    {
        using var cursor = snapshot.Database.CreateCursor(CursorRange.Prefix([_prefix, .. prefix.Span]), snapshot.Native, fillCache: false);
        while (cursor.MoveNext())
            yield return new(cursor.Key[1..].ToArray(), cursor.Value.ToArray());
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => throw new NotSupportedException("a reader does not write");

    public void Delete(ReadOnlySpan<byte> key) => throw new NotSupportedException("a reader does not write");
}
