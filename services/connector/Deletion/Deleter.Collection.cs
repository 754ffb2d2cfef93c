using System.Runtime.CompilerServices;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

// A collection does not trust Kubo's list of pins. Anchors keep the blocks of the roots that this peer keeps without a pin, because they
// are being fetched or because the list was lost. A link in Kubo's MFS would be cheaper, but by default Kubo does not sync the new root of
// its MFS, and it cannot start when a power cut has emptied that block.
public sealed partial class Deleter
{
    private const string NothingCollected = "nothing was collected";

    private Task _lastCollection = Task.CompletedTask;

    /// <summary>The number of anchors that collections have unpinned. Unlike other unpins, these leave no garbage.</summary>
    internal ulong CollectionUnpins { get; private set; }

    /// <summary>Anchors the blocks that a collection must spare. That can take long, so uploads and fetches go on meanwhile.</summary>
    /// <exception cref="RpcException">The peer may not collect, or the blocks could not be protected.</exception>
    internal async Task<Collection> PrepareCollectionAsync(IPinsetReader pinset, bool isOrdered, CancellationToken cancellationToken)
    {
        var ended = await TakeTurnAsync();
        var collection = new Collection(this, client, uploads, pinset, isOrdered, ended, timeProvider);
        try
        {
            await collection.PrepareAsync(cancellationToken);
            return collection;
        }
        catch
        {
            collection.Dispose();
            throw;
        }
    }

    /// <summary>Returns the error of a collection that cannot go on.</summary>
    private static RpcException Refuse(Exception error, string outcome = NothingCollected)
    {
        var reason = error is RpcException { StatusCode: StatusCode.FailedPrecondition } refusal
            ? refusal.Status.Detail
            : $"content without a pin could not be protected: {(error as RpcException)?.Status.Detail ?? error.Message}";

        // The tracker is away or still catching up, so the caller may soon try again.
        var code = error is RpcException { StatusCode: StatusCode.Unavailable } ? StatusCode.Aborted : StatusCode.Unknown;
        return new RpcException(new Status(code, $"{outcome}, because {reason}"));
    }

    /// <summary>Collections take turns, because one would delete the anchor that another is still building.</summary>
    /// <returns>The turn, which the caller completes.</returns>
    private async Task<TaskCompletionSource> TakeTurnAsync()
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastCollection, ended.Task);
        return ended;
    }

    /// <summary>A prepared collection. Unless it runs to its end, the sweeper removes its anchors. Not thread-safe.</summary>
    internal sealed class Collection(
        Deleter deleter, IKuboStore client, UploadRecords uploads, IPinsetReader pinset, bool isOrdered, TaskCompletionSource ended,
        TimeProvider timeProvider) : IDisposable
    {
        private const int MaxLinks = 512;

        private readonly List<UploadPin> _anchors = [];
        private readonly List<IDisposable> _leases = [];
        private readonly WholenessCheck _wholeness = new(client, deleter.Blocks.Table);
        private StoredPartsWalk _walk = new(client, deleter.Blocks.Table);

        public Task PrepareAsync(CancellationToken cancellationToken) =>
            ProtectAsync(ListKeptAsync(cancellationToken), isPaused: false, cancellationToken);

        /// <summary>Runs the collection and streams what it removes. All pins pause meanwhile, and the caller keeps uploads away.</summary>
        public async IAsyncEnumerable<RepoGcItem> RunAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            // Only the blocks that have arrived since the preparation are read now.
            using var pause = await deleter.Fetches.PauseAsync(cancellationToken);
            var uploaded = uploads.Journal.GetAll().Select(static entry => entry.Pin).Distinct().ToAsyncEnumerable()
                .Where(async (pin, token) => !await deleter.IsPinnedRecursivelyAsync(pin, token));
            var fetched = pause.Interrupted.Concat(_walk.TakeMissing()).ToAsyncEnumerable();
            var roots = ListKeptAsync(cancellationToken).Concat(uploaded).Concat(fetched);
            await ProtectAsync(roots, isPaused: true, cancellationToken);

            var error = string.Empty;
            await foreach (var item in client.RepoGcAsync(isLimited: isOrdered, cancellationToken))
            {
                error = error.Length > 0 ? error : item.Error;
                if (item is { Key: { } removed, Error.Length: 0 })
                    deleter.Blocks.Table.Forget([removed.Multihash]);
                yield return item;
            }

            ReleaseAnchors();
            foreach (var anchor in _anchors)
            {
                if (await deleter.RemoveAnchorAsync(anchor, cancellationToken))
                    deleter.CollectionUnpins++;
            }

            if (isOrdered)
                deleter.Blocks.Table.Purge();
            await pinset.NoteCollectionAsync(error, cancellationToken);
        }

        public void Dispose()
        {
            ReleaseAnchors();
            ended.TrySetResult();
        }

        private void ReleaseAnchors()
        {
            _leases.ForEach(static lease => lease.Dispose());
            _leases.Clear();
        }

        private IAsyncEnumerable<Cid> ListKeptAsync(CancellationToken cancellationToken) =>
            _wholeness.SelectKeptAsync(pinset.ListUnpinnedRootsAsync(isOrdered, cancellationToken), cancellationToken);

        private async Task ProtectAsync(IAsyncEnumerable<Cid> roots, bool isPaused, CancellationToken cancellationToken)
        {
            try
            {
                var anchor = await PutAnchorAsync(roots, cancellationToken);
                try
                {
                    await PinAsync(anchor, isPaused, cancellationToken);
                }
                catch (KuboException error) when (error is { IsDaemonAway: false, Cause: not KuboErrorCause.DiskFull })
                {
                    // Kubo may reject a node that our decoder accepts, and any user can upload one.
                    _walk = new(client, deleter.Blocks.Table, listsSingleBlocks: true);
                    await PinAsync(await PutAnchorAsync(roots, cancellationToken), isPaused, cancellationToken);
                }
            }
            catch (Exception error) when (error is RpcException or KuboException { IsDaemonAway: false })
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw Refuse(error);
            }
        }

        private async Task PinAsync(Cid? anchor, bool isPaused, CancellationToken cancellationToken)
        {
            if (anchor is not { } cid)
                return;

            // After a failure or a crash, the sweeper finds the anchor in the journal.
            _leases.Add((await uploads.Gate.LeaseAsync(cid, cancellationToken)).Lease);
            _anchors.Add(new UploadPin(cid, Root: default, timeProvider.GetUtcNow()) { IsAbandoned = true });
            uploads.Journal.TryAdd(_anchors[^1]);
            await (isPaused ? PinOnceAsync(cancellationToken) : deleter.Fetches.RunAsync(cid, PinOnceAsync, cancellationToken));

            Task PinOnceAsync(CancellationToken token) => client.PinAsync(new KuboPinRequest { Cid = cid }, null, token);
        }

        /// <summary>Stores an anchor of the stored blocks of some roots. Without such a block it returns null.</summary>
        private async Task<Cid?> PutAnchorAsync(IAsyncEnumerable<Cid> roots, CancellationToken cancellationToken)
        {
            List<Cid> links = [];
            await foreach (var part in _walk.ListAsync(roots, cancellationToken))
            {
                if (links.Count == MaxLinks)
                    links = [await PutNodeAsync()];
                links.Add(part);
            }

            return links.Count > 0 ? await PutNodeAsync() : null;

            async Task<Cid> PutNodeAsync()
            {
                var node = AnchorBuilder.CreateNode(links);
                await client.PutBlockAsync(node, cancellationToken);
                return node.Cid;
            }
        }
    }
}
