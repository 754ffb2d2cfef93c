using Cluster.Model.PinningService;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The present usage of owners, and the way of measured sizes into it. Thread-safe.</summary>
public sealed class OwnerIndex(PinStore store)
{
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A task that completes at the next change of a request with an owner.</summary>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    public OwnerUsage GetUsage(string owner) => OwnerUsage.Read(store.Database, store.Totals.Generation, owner);

    /// <summary>Stores the sizes of distinct requests of a queue. A crash may lose them; they are then measured again.</summary>
    public void Record(SizeQueue queue, IEnumerable<(PinningRequest Request, long Size, SizeQueue Next)> measurements)
    {
        using var batch = new WriteBatch();
        lock (store.WriteLock)
        {
            var writer = new OwnerIndexWriter(store.Database, batch, store.Totals.Generation);
            foreach (var (request, size, next) in measurements)
                writer.Measure(request, size, queue, next);
            writer.Finish();
            if (batch.Count > 0)
                store.Database.Write(batch, Durability.Buffered);
        }
    }

    internal void Signal() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
