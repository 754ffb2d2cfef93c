using Cluster.Consensus.Deltas;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Serving;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Ends the unfinished uploads that have blocks of purged files: the pieces of interrupted ones, and the pins that no change has linked.
/// Neither records its paths, so their holders list the blocks. Other uploads of the owner go on. Thread-safe.
/// </summary>
internal sealed class UploadPurger(
    IConsensus consensus, PinOperations pins, UploadStore uploads, VersionPurger purger, ContentLocator locator, IPeerCalls calls)
{
    /// <summary>With the usual size of blocks, that is 256 GiB of files.</summary>
    private const int MaxBlocks = 1 << 20;

    /// <summary>An empty file in dag-pb, an empty directory and an empty raw block, which unrelated uploads have too.</summary>
    private static readonly HashSet<Cid> EmptyBlocks =
    [
        Cid.Parse("QmbFMke1KXqnYyBBWxB74N4c5SBnJMVAiMNRcGu6x1AwQH").ToV1(),
        Cid.Parse("QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn").ToV1(),
        Cid.Parse("bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"),
    ];

    public async Task<V1.PurgedUploads> PurgeAsync(PinScope scope, V1.PurgeUploadsRequest request, CancellationToken cancellationToken)
    {
        var result = new V1.PurgedUploads();
        var (unfinished, unlinked) = ListCandidates(scope.Owner ?? "");
        if (unfinished.Count + unlinked.Count == 0)
            return result;
        var blocks = await ListBlocksAsync(request, result, cancellationToken);
        if (blocks.Count == 0)
            return result;

        foreach (var upload in unfinished)
        {
            Cid[] pieces = [.. upload.ContentPieces.Select(static piece => piece.Cid)];
            if (await HasAnyAsync($"the unfinished upload {upload.Key.Id}", pieces, arePieces: true))
                await EndAsync(upload.Key.Id, pieces, () => uploads.RemoveAsync(scope, upload, cancellationToken));
        }

        foreach (var root in unlinked)
        {
            if (await HasAnyAsync($"the upload {root}", [root], arePieces: false))
                await EndAsync($"{root}", [root], () => UnpinAsync(scope, root, cancellationToken));
        }

        return result;

        async Task<bool> HasAnyAsync(string name, Cid[] roots, bool arePieces)
        {
            string? failure = null;
            foreach (var root in roots)
            {
                var isFound = false;
                var listing = new V1.BlockListRequest { Root = root.ToByteString(), LinksOnlyLeaves = arePieces };
                var error = await VisitAsync(root, listing, block => !(isFound = blocks.Contains(block)), cancellationToken);
                if (isFound)
                    return true;
                failure ??= error;
            }

            if (failure is not null)
                result.Warnings.Add($"{name} could not be searched, and stays as it is: {failure}");
            return false;
        }

        async Task EndAsync(string name, Cid[] roots, Func<Task> end)
        {
            result.Uploads.Add(name);
            if (request.DryRun)
                return;
            await end();
            await consensus.SynchronizeAsync(cancellationToken);
            if (VersionPurger.MayPurge(scope))
                result.Warnings.Add(await purger.PurgeRootsAsync(roots, cancellationToken));
        }
    }

    private (List<UnfinishedUpload> Unfinished, List<Cid> Unlinked) ListCandidates(string owner)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var unfinished = owner.Length > 0
            ? snapshot.Uploads.List(new(owner, IsCharged: true))
            : snapshot.Uploads.List().Where(static upload => !upload.Sender.IsCharged);
        var unlinked = FolderNames.ListPins(snapshot, new(owner, FolderUploads.PinName)).Select(static pin => pin.Cid);
        return ([.. unfinished.Where(static upload => upload.ContentPieces.Any())], [.. unlinked.Distinct()]);
    }

    private async Task<HashSet<Cid>> ListBlocksAsync(
        V1.PurgeUploadsRequest request, V1.PurgedUploads result, CancellationToken cancellationToken)
    {
        HashSet<Cid> blocks = [];
        foreach (var entry in request.Entries)
        {
            blocks.Add(entry.Cid.ToCid().ToV1());
            var error = await VisitAsync(entry.Root.ToCid(), new() { Root = entry.Cid }, Add, cancellationToken);
            if ((blocks.Count > MaxBlocks ? $"they have more than {MaxBlocks} blocks" : error) is not { } reason)
                continue;
            result.Warnings.Add($"unfinished uploads may still have parts of the files, which could not be listed: {reason}. "
                + "See 'uploads ls'");
            break;
        }

        blocks.ExceptWith(EmptyBlocks);
        return blocks;

        bool Add(Cid block)
        {
            blocks.Add(block);
            return blocks.Count <= MaxBlocks;
        }
    }

    /// <summary>Has a holder of a pin list blocks, until the visitor returns false. Returns the error if no holder has done so.</summary>
    private async Task<string?> VisitAsync(Cid pin, V1.BlockListRequest request, Func<Cid, bool> visit, CancellationToken cancellationToken)
    {
        var holders = await locator.ChooseHoldersAsync(consensus.State.Find(pin), cancellationToken);
        var reason = "no holder is online";
        foreach (var holder in holders.Where(static holder => holder is { Allocated: true, Offline: false }))
        {
            PeerError? error = null;
            await foreach (var page in calls.StreamAsync(holder.Peer.ToPeerId(), BlockListHandler.Method, request, cancellationToken))
            {
                error = page.Error;
                if (!page.Succeeded || !page.Value.Cids.All(block => visit(block.ToCid().ToV1())))
                    break;
            }

            if (error is null)
                return null;
            reason = error.Message;
        }

        return reason;
    }

    private async Task UnpinAsync(PinScope scope, Cid root, CancellationToken cancellationToken)
    {
        try
        {
            await pins.UnpinAsync(scope, root, cancellationToken);
        }
        catch (ClusterException error) when (error.GetCause() == ErrorCause.NotPinned)
        {
            // A change has linked it meanwhile. The search of the versions follows, and finds the result of that change.
        }
    }
}
