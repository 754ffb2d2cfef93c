using System.Buffers.Binary;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// The index of the Pinning Service API's lists. It is built in pages between other writes, and transactions keep the part that is built
/// up to date. Until the first page it costs them nothing. Thread-safe.
/// </summary>
public sealed class ListIndex(PinStore store)
{
    private const int MaxPageBytes = 256 << 10;

    // The key, without its first byte, of the first pin or request that is not indexed; null if none is. Guarded by the write lock.
    private byte[]? _next;

    internal static ReadOnlySpan<byte> End => [RequestKeys.Requests + 1];

    /// <summary>Returns how far the build is now.</summary>
    public ListIndexProgress GetProgress()
    {
        using var snapshot = store.CreateSnapshot();
        return snapshot.Lists.Progress;
    }

    /// <summary>Indexes the next pins and requests, if there are any.</summary>
    public void BuildPage(int maxRows = 1000)
    {
        using var batch = new WriteBatch();
        lock (store.WriteLock)
        {
            using var snapshot = store.CreateSnapshot();
            var prefix = ListKeys.GetPrefix(snapshot.Totals.Generation);
            var writer = new ListIndexWriter(store, batch, [.. End]);
            byte[] start = [prefix[0], .. _next ?? [StateKeys.Pins]], end = [prefix[0], .. End];
            using var rows = store.Database.CreateCursor(CursorRange.FromRange(start, end), fillCache: false);
            var count = 0;
            for (var bytes = 0; rows.MoveNext() && count < maxRows && bytes < MaxPageBytes; count++)
            {
                bytes += rows.Value.Length;
                if (rows.Key[1] == RequestKeys.Requests)
                {
                    if (PinningRequest.TryFromPin(PinRecord.Read(rows.Value), out var request))
                        writer.Change(request!, snapshot.Find(request!.HeldCid) is { Type: PinType.Data }, 1);
                }
                else
                {
                    writer.Change(PinRecord.Read(rows.Value[sizeof(ulong)..]), snapshot.Requests.GetTally(rows.Key[2..]), 1);
                }
            }

            var next = (rows.IsValid ? rows.Key[1..] : End).ToArray();
            writer.WriteCounts();
            batch.Put(prefix, next);
            Span<byte> builtRows = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(builtRows, snapshot.Lists.BuiltRows + count);
            batch.Put(ListKeys.GetBuiltRows(snapshot.Totals.Generation), builtRows);
            store.Database.Write(batch, Durability.Buffered);
            _next = next;
        }
    }

    internal void Load() => _next = store.Database.GetBytes(ListKeys.GetPrefix(store.Totals.Generation));

    internal ListIndexWriter? CreateWriter(WriteBatch batch) => _next is null ? null : new(store, batch, _next);
}
