using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Cluster.Hosting.Telemetry;

namespace Cluster.Consensus.Pins;

/// <summary>Runs the items of batches. Each item succeeds or fails alone, and the writes of CIDs share their commits.</summary>
internal sealed class PinBatchRunner(PinOperations operations, ApiSteps steps) : IDisposable
{
    // For the items of one batch that reach the IPFS daemon or other peers.
    private const int MaxConcurrentItems = 16;

    // Bounds the planned writes that all batches hold together.
    private readonly SemaphoreSlim _batches = new(16);

    public void Dispose() => _batches.Dispose();

    /// <summary>Reads the writes only as far as the next commit, because merged options can be far larger than the request.</summary>
    public async Task<BatchPinsResponse> WriteAsync(PinScope scope, IEnumerable<Write> writes, CancellationToken cancellationToken)
    {
        var response = new BatchPinsResponse();
        var paths = new List<(int Index, Write Item)>();
        await _batches.WaitAsync(cancellationToken);
        try
        {
            response.Results.Add(await steps.RunAsync("Batch", token => WriteTogetherAsync(scope, DeferPaths(), token), cancellationToken));
        }
        finally
        {
            _batches.Release();
        }

        var resolved = await RunEachAsync(
            paths.Select(static write => write.Item),
            static write => write.Target,
            (write, token) => WriteAloneAsync(scope, write, write.Plan(token), token),
            cancellationToken);
        foreach (var (write, result) in paths.Zip(resolved))
            response.Results.Insert(write.Index, result);
        return response;

        IEnumerable<Write> DeferPaths()
        {
            foreach (var write in writes.Index())
            {
                if (PinWritePlanner.IsPath(write.Item.Target))
                    paths.Add(write);
                else
                    yield return write.Item;
            }
        }
    }

    /// <summary>Runs slow items, a few at a time and each within the time limit of a call.</summary>
    public async Task<PinResult[]> RunEachAsync<T>(
        IEnumerable<T> items, Func<T, string> getTarget, Func<T, CancellationToken, Task<PinResult>> run,
        CancellationToken cancellationToken)
    {
        using var slots = new SemaphoreSlim(MaxConcurrentItems);
        return await Task.WhenAll(items.Select(async item =>
        {
            await slots.WaitAsync(cancellationToken);
            var result = await CatchAsync(getTarget(item), steps.RunAsync("Item", token => run(item, token), cancellationToken));
            slots.Release();
            return result;
        }));
    }

    private async Task<PinResult[]> WriteTogetherAsync(PinScope scope, IEnumerable<Write> writes, CancellationToken cancellationToken)
    {
        var results = new List<Task<PinResult>>();
        var commit = new SharedCommit(operations.BeginBatch());
        try
        {
            foreach (var write in writes.TakeWhile(_ => !cancellationToken.IsCancellationRequested))
            {
                // A plan that waits, such as one that asks the holders for their copies, must not delay the others.
                var planning = write.Plan(cancellationToken);
                results.Add(CatchAsync(write.Target, planning.IsCompletedSuccessfully
                    ? commit.AddAsync(scope, write, await planning)
                    : WriteAloneAsync(scope, write, planning, cancellationToken)));
                if (commit.Bytes >= MessagePages.PageBytes)
                {
                    await commit.RunAsync(cancellationToken);
                    commit = new(operations.BeginBatch());
                }
            }
        }
        finally
        {
            // Even if reading an item has failed, the earlier ones have reserved quota, which their commit releases.
            await commit.RunAsync(cancellationToken);
        }

        var completed = await Task.WhenAll(results);
        cancellationToken.ThrowIfCancellationRequested();
        return completed;
    }

    private async Task<PinResult> WriteAloneAsync(
        PinScope scope, Write write, Task<PlannedWrite> planning, CancellationToken cancellationToken)
    {
        var plan = await planning;
        await operations.WriteAsync(scope, plan, cancellationToken);
        return write.GetResult(plan);
    }

    private async Task<PinResult> CatchAsync(string target, Task<PinResult> item)
    {
        try
        {
            return await item;
        }
        catch (Exception error)
        {
            return new() { Cid = target, Error = ApiStatus.ToPinError(steps.Translate(error)) };
        }
    }

    /// <summary>One pin or unpin of a batch.</summary>
    /// <param name="Target">The CID or path as the client gave it.</param>
    /// <param name="Bytes">The size of the request, by which a large batch is cut into several commits.</param>
    /// <param name="Plan">Plans the write.</param>
    /// <param name="Describe">Returns the result for the written pin.</param>
    public sealed record Write(
        string Target, int Bytes, Func<CancellationToken, Task<PlannedWrite>> Plan, Func<Model.Pin, PinResult> Describe)
    {
        public PinResult GetResult(in PlannedWrite plan)
        {
            var result = Describe(plan.Pin);
            result.Existing = plan.Existing;
            return result;
        }
    }

    private sealed class SharedCommit(UserWriteBatch batch)
    {
        private readonly TaskCompletionSource _committed = new();

        public int Bytes { get; private set; }

        /// <summary>Adds a write at once, and completes when it is durable.</summary>
        public async Task<PinResult> AddAsync(PinScope scope, Write write, PlannedWrite plan)
        {
            batch.Add(scope, plan, Tracing.CurrentContext);
            Bytes += write.Bytes;
            await _committed.Task;
            return write.GetResult(plan);
        }

        /// <summary>Commits the writes, and passes a failure on to each of them.</summary>
        public async Task RunAsync(CancellationToken cancellationToken)
        {
            try
            {
                if (Bytes > 0)
                    await batch.CommitAsync(cancellationToken);
                _committed.SetResult();
            }
            catch (Exception error)
            {
                _committed.SetException(error);
            }
        }
    }
}
