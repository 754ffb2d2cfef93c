using Cluster.Model.PinningService;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The present usage of owners, and the way of measured sizes into it. Thread-safe.</summary>
public sealed class OwnerIndex(PinStore store)
{
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A task that completes at the next change of a request that has an owner or is hidden, or of its queue.</summary>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    public OwnerUsage GetUsage(string owner) => OwnerUsage.Read(store.Database, store.Totals.Generation, owner);

    /// <inheritdoc cref="OwnedPinReader.GetCharge"/>
    public ContentCharge GetCharge(string owner, Cid content) =>
        ContentCharge.Read(store.Database, store.Totals.Generation, content, owner);

    /// <summary>Stores the sizes of the contents of distinct requests of a queue. If a crash loses them, they are measured again.</summary>
    public void Record(SizeQueue queue, IReadOnlyList<(PinningRequest Request, long Size, SizeQueue Next)> measurements)
    {
        using var batch = new WriteBatch();
        lock (store.WriteLock)
        {
            var writer = OwnerIndexWriter.CreateOnStoredTallies(store.Database, batch, store.Totals.Generation);
            foreach (var (request, _, next) in measurements)
                writer.Move(request, queue, next);
            foreach (var (request, size, next) in measurements.DistinctBy(each => each.Request.Cid))
                writer.Measure(request.Cid, size, isFinal: next == SizeQueue.None);
            writer.Finish();
            if (batch.Count > 0)
                store.Database.Write(batch, Durability.Buffered);
        }

        if (queue == SizeQueue.Fetching && measurements.Any(each => each.Next == SizeQueue.Unmeasured))
            Signal();
        if (measurements.Any(static each => each.Request.Lineage is not null && each.Next == SizeQueue.None))
            Signal();
    }

    /// <summary>Stores the comparison of a user's content with an ancestor. If a crash loses it, the two are compared again.</summary>
    public void Record(Cid content, string owner, Comparison comparison)
    {
        using var batch = new WriteBatch();
        lock (store.WriteLock)
        {
            var writer = OwnerIndexWriter.CreateOnStoredTallies(store.Database, batch, store.Totals.Generation);
            writer.Compare(content, owner, comparison);
            writer.Finish();
            if (batch.Count > 0)
                store.Database.Write(batch, Durability.Buffered);
        }
    }

    /// <summary>Takes the word of the earlier holders that these contents have never had a copy, as if this peer had seen it.</summary>
    public void MarkFirstFetches(IEnumerable<Cid> contents)
    {
        using var batch = new WriteBatch();
        lock (store.WriteLock)
        {
            using var snapshot = store.CreateSnapshot();
            var writer = OwnerIndexWriter.CreateOnStoredTallies(store.Database, batch, store.Totals.Generation);
            foreach (var request in contents.Where(snapshot.Owned.IsRequestedByCid).SelectMany(cid => snapshot.Requests.ListAll(cid)))
                writer.MarkFirstFetch(request, snapshot.Requests.Find(request.Id)!.Author);
            if (batch.Count == 0)
                return;
            store.Database.Write(batch, Durability.Buffered);
        }

        Signal();
    }

    internal void Signal() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
