using System.Runtime.CompilerServices;
using Cluster.Hosting.Workers;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Collects garbage without waiting for running fetches and without undoing them. Their blocks are not pinned yet, so their roots are
/// linked into Kubo's MFS for the time of the collection. Otherwise a fetch that takes days would start over after each one. Thread-safe.
/// </summary>
internal sealed class GarbageCollector(KuboClient client, FetchGate fetches, TimeProvider timeProvider, ILogger logger)
{
    private const string FetchesPath = "/ipfs-cluster-fetching";

    private static readonly TimeSpan LinkTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs a collection and streams what it removes. The caller keeps uploads away.</summary>
    public async IAsyncEnumerable<RepoGcItem> CollectAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var pause = await fetches.PauseAsync(cancellationToken);

        // Without any root, this still removes the link of a collection that a crash has cut off.
        Cid[] roots = [.. pause.Interrupted];
        await KeepAsync(roots, cancellationToken);
        try
        {
            await foreach (var item in client.RepoGcAsync(cancellationToken))
                yield return item;
        }
        finally
        {
            if (roots.Length > 0)
                await KeepAsync([], CancellationToken.None);
        }
    }

    /// <summary>Replaces the linked roots. A failure is only logged, because it costs no more than a second download.</summary>
    private async Task KeepAsync(Cid[] roots, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(LinkTimeout, timeProvider, cancellationToken);
        try
        {
            await client.RemoveFileAsync(FetchesPath, deadline.Token);
            if (roots.Length == 0)
                return;
            var directory = LinkDirectory.Create(roots);
            await client.PutBlockAsync(directory, deadline.Token);
            await client.LinkFileAsync(directory.Cid, FetchesPath, deadline.Token);
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            SpaceLog.FetchesNotKept(logger, roots.Length > 0 ? LogLevel.Warning : LogLevel.Debug, FetchesPath, error.Message);
        }
    }
}
