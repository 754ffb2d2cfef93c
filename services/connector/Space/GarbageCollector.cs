using System.Runtime.CompilerServices;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Collects garbage without trusting Kubo's list of pins. The roots that this peer keeps without a pin, because they are being fetched or
/// because the list was lost, are linked into Kubo's MFS for the time of the collection. Thread-safe.
/// </summary>
internal sealed class GarbageCollector(KuboClient client, FetchGate fetches, TimeProvider timeProvider, ILogger logger)
{
    private const string LinkPath = "/ipfs-cluster-fetching";
    private const int RootsPerLookup = 100;
    private const int MaxLinks = 512;

    private static readonly TimeSpan UnlinkTimeout = TimeSpan.FromSeconds(10);

    private Task _last = Task.CompletedTask;

    /// <summary>Runs a collection and streams what it removes. The caller keeps uploads away.</summary>
    public async IAsyncEnumerable<RepoGcItem> CollectAsync(
        IAsyncEnumerable<Cid> unpinnedRoots, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // Collections take turns, because one would remove the link of another.
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _last, ended.Task);
        var isLinked = false;
        try
        {
            using var pause = await fetches.PauseAsync(cancellationToken);

            // A crash may have left the link of an earlier collection.
            await UnlinkAsync(LogLevel.Debug);
            isLinked = await LinkAsync(unpinnedRoots.Concat(pause.Interrupted.ToAsyncEnumerable()), cancellationToken);
            await foreach (var item in client.RepoGcAsync(cancellationToken))
                yield return item;
        }
        finally
        {
            if (isLinked)
                await UnlinkAsync(LogLevel.Warning);
            ended.SetResult();
        }
    }

    /// <summary>Links the roots that are stored, and returns whether there are any. Without one it writes nothing.</summary>
    private async Task<bool> LinkAsync(IAsyncEnumerable<Cid> roots, CancellationToken cancellationToken)
    {
        try
        {
            List<Cid> links = [];
            await foreach (var chunk in roots.Chunk(RootsPerLookup).WithCancellation(cancellationToken))
            {
                links.AddRange(chunk.Except(await client.FindMissingBlocksAsync(chunk, cancellationToken)));
                if (links.Count >= MaxLinks)
                    links = [await LinkDirectory.PutAsync(client, links, cancellationToken)];
            }

            if (links.Count > 0)
                await client.LinkFileAsync(await LinkDirectory.PutAsync(client, links, cancellationToken), LinkPath, cancellationToken);
            return links.Count > 0;
        }
        catch (Exception error) when (error is RpcException or KuboException { IsDaemonAway: false })
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reason = (error as RpcException)?.Status.Detail ?? error.Message;
            throw new RpcException(new Status(
                StatusCode.FailedPrecondition, $"nothing was collected, because content without a pin could not be protected: {reason}"));
        }
    }

    /// <summary>Removes the link. A failure is only logged, because it keeps no more than some garbage.</summary>
    private async Task UnlinkAsync(LogLevel level)
    {
        using var deadline = new Deadline(UnlinkTimeout, timeProvider, CancellationToken.None);
        try
        {
            await client.RemoveFileAsync(LinkPath, deadline.Token);
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            SpaceLog.FetchesNotKept(logger, level, LinkPath, error.Message);
        }
    }
}
