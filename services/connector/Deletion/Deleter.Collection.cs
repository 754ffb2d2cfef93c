using System.Runtime.CompilerServices;
using Cluster.Connector.Uploads;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

// A collection does not trust Kubo's list of pins. An anchor keeps the blocks of the roots that this peer keeps without a pin, because they
// are being fetched or because the list was lost. A link in Kubo's MFS would be cheaper, but by default Kubo does not sync the new root of
// its MFS, and it cannot start when a power cut has emptied that block.
public sealed partial class Deleter
{
    private const int MaxLinks = 512;

    private Task _lastCollection = Task.CompletedTask;

    /// <summary>The number of anchors that collections have unpinned. Unlike other unpins, these leave no garbage.</summary>
    internal ulong CollectionUnpins { get; private set; }

    /// <summary>Runs a collection and streams what it removes. The caller keeps uploads away.</summary>
    internal async IAsyncEnumerable<RepoGcItem> CollectAsync(
        IAsyncEnumerable<Cid> unpinnedRoots, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // Collections take turns, because one would delete the anchor that another is still building.
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastCollection, ended.Task);
        try
        {
            using var pause = await fetches.PauseAsync(cancellationToken);
            var uploaded = _journal.GetAll().Select(static entry => entry.Pin).Distinct().ToAsyncEnumerable()
                .Where(async (pin, token) => !await IsPinnedRecursivelyAsync(pin, token));
            var roots = unpinnedRoots.Concat(uploaded).Concat(pause.Interrupted.ToAsyncEnumerable());
            var anchor = await PutAnchorAsync(roots, cancellationToken);
            var items = anchor is { } cid ? CollectUnderAsync(cid, cancellationToken) : client.RepoGcAsync(cancellationToken);
            await foreach (var item in items)
                yield return item;
        }
        finally
        {
            ended.SetResult();
        }
    }

    private async IAsyncEnumerable<RepoGcItem> CollectUnderAsync(Cid anchor, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // After a failure or a crash, the sweeper finds the anchor in the journal.
        var entry = new UploadPin(anchor, Root: default, timeProvider.GetUtcNow()) { IsAbandoned = true };
        using ((await uploads.Gate.HoldAsync(anchor, cancellationToken)).Hold)
        {
            _journal.TryAdd(entry);
            await client.PinAsync(new KuboPinRequest { Cid = anchor }, null, cancellationToken);
            await foreach (var item in client.RepoGcAsync(cancellationToken))
                yield return item;
        }

        if (await RemoveAnchorAsync(entry, cancellationToken))
            CollectionUnpins++;
    }

    /// <summary>Stores an anchor of the stored blocks of some roots. Without such a block it writes nothing, and returns null.</summary>
    private async Task<Cid?> PutAnchorAsync(IAsyncEnumerable<Cid> roots, CancellationToken cancellationToken)
    {
        List<Cid> links = [];
        try
        {
            var parts = roots.Chunk(MaxLinks).SelectMany(chunk => client.ListStoredPartsAsync(chunk, cancellationToken));
            await foreach (var part in parts.WithCancellation(cancellationToken))
            {
                if (links.Count == MaxLinks)
                    links = [await PutNodeAsync()];
                links.Add(part);
            }

            return links.Count > 0 ? await PutNodeAsync() : null;
        }
        catch (Exception error) when (error is RpcException or KuboException { IsDaemonAway: false })
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reason = (error as RpcException)?.Status.Detail ?? error.Message;
            throw new RpcException(new Status(
                StatusCode.Unknown, $"nothing was collected, because content without a pin could not be protected: {reason}"));
        }

        async Task<Cid> PutNodeAsync()
        {
            var node = AnchorBuilder.CreateNode(links);
            await client.PutBlockAsync(node, cancellationToken);
            return node.Cid;
        }
    }
}
