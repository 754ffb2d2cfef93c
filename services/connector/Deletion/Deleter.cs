using Cluster.Connector.Blocks;
using Cluster.Connector.Healing;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Google.Protobuf;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

/// <summary>
/// The only class that removes a pin, a link or a block from the IPFS daemon, or starts a collection. Each method either needs the ticket
/// of a check by the deletion rule, or makes sure itself that no content is given up. Thread-safe.
/// </summary>
public sealed partial class Deleter(
    IKuboStore client, BlockIndex blocks, UploadRecords uploads, FetchGate fetches, TimeProvider timeProvider, ILogger logger)
{
    private readonly UploadJournal _journal = uploads.Journal;

    /// <summary>Pauses the pins while blocks are deleted.</summary>
    public FetchGate Fetches => fetches;

    /// <summary>The links and sizes of the stored blocks.</summary>
    public BlockIndex Blocks => blocks;

    /// <summary>Deletes a copy, or all of it but its root block. Returns false if an upload has voided the check.</summary>
    /// <param name="request">Only a caller other than the tracker may omit the ticket. The anchors of the CID then stay.</param>
    /// <param name="suspended">The pins that healing would restore.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    internal async Task<bool> TryUnpinAsync(ConnectorUnpinRequest request, PinSuspender? suspended, CancellationToken cancellationToken)
    {
        var cid = request.Cid.ToCid();
        if (request is { DirectOnly: true, KeepRoot: false } && await IsPinnedRecursivelyAsync(cid, cancellationToken))
            return true;

        // An upload that arrives during the removal makes an anchor of its own, which must stay.
        var anchors = _journal.GetByRoot(cid).Where(entry => entry.IsAnchor && !request.Ticket.IsEmpty);
        using var removal = uploads.Gate.BeginRemoval(cid);
        if (removal is null || !MayDelete(cid, request.Ticket))
            return false;
        await (request.KeepRoot ? NarrowAsync(cid, suspended, cancellationToken) : UnpinAsync(cid, suspended, cancellationToken));
        Garbage?.Add(cid);
        _journal.Remove(cid, cid);
        foreach (var anchor in anchors)
            await RemoveAnchorAsync(anchor, cancellationToken);
        return true;
    }

    /// <summary>Removes the pin that an upload has made, unless a later upload has voided the check.</summary>
    internal async Task RemoveUploadAsync(UploadPin entry, ByteString ticket, CancellationToken cancellationToken)
    {
        using var removal = uploads.Gate.BeginRemoval(entry.Root);
        if (removal is null || !Invariant.Holds(!ticket.IsEmpty, "an upload goes only after a check", entry.Root, logger)
            || !MayDelete(entry.Root, ticket) || _journal.Get(entry.Pin, entry.Root) != entry)
        {
            return;
        }

        var wasPinned = entry.IsAnchor
            ? await RemoveAnchorAsync(entry, cancellationToken)
            : await IsOwnPinAsync(entry, cancellationToken) && await TryRemovePinAsync(entry.Pin, cancellationToken);
        if (!entry.IsAnchor)
            _journal.Remove(entry.Root, entry.Root);
        if (wasPinned)
            ConnectorLog.UploadExpired(logger, entry.Root);
    }

    /// <summary>Removes an anchor of an upload that has never named a root, and so cannot have been acknowledged.</summary>
    internal async Task RemoveUnfinishedAsync(UploadPin entry, CancellationToken cancellationToken)
    {
        if (Invariant.Holds(!entry.Root.IsDefined, "only an upload without a root goes without a check", entry.Root, logger))
            await RemoveAnchorAsync(entry, cancellationToken);
    }

    /// <summary>Removes an anchor if a pin of its root keeps the same blocks.</summary>
    internal async Task RemoveCoveredAnchorAsync(UploadPin entry, CancellationToken cancellationToken)
    {
        if (!uploads.Gate.IsBeingRemoved(entry.Root) && await IsPinnedRecursivelyAsync(entry.Root, cancellationToken))
            await RemoveAnchorAsync(entry, cancellationToken);
    }

    /// <summary>Pins an anchor in place of a root, so that a pin which a user makes by hand later is not taken for the upload's.</summary>
    /// <returns>The entry of the anchor, or the given one if there is no anchor.</returns>
    internal async Task<UploadPin> ReplaceByAnchorAsync(UploadPin entry, CancellationToken cancellationToken)
    {
        using var removal = uploads.Gate.BeginRemoval(entry.Root);
        if (removal is null || _journal.Get(entry.Root, entry.Root) != entry)
            return entry;
        if (await IsOwnPinAsync(entry, cancellationToken))
        {
            var anchor = AnchorBuilder.CreateNode([entry.Root]);
            using var lease = (await uploads.Gate.LeaseAsync(anchor.Cid, cancellationToken)).Lease;
            await client.PutBlockAsync(anchor, cancellationToken);
            _journal.TryAdd(entry = entry with { Pin = anchor.Cid });
            await client.PinAsync(new KuboPinRequest { Cid = anchor.Cid }, null, cancellationToken);
            await TryRemovePinAsync(entry.Root, cancellationToken);
        }

        _journal.Remove(entry.Root, entry.Root);
        return entry;
    }

    /// <summary>The caller has begun the removal of the CID, so no upload can come to rely on its pin after this test.</summary>
    private bool MayDelete(Cid cid, ByteString ticket)
    {
        var isSettled = uploads.Unsettled.Get(cid).Length == 0;
        return ticket.IsEmpty
            ? isSettled
            : uploads.Unsettled.Allows(ticket, cid) && Invariant.Holds(isSettled, "an upload voids every check of its root", cid, logger);
    }

    private async Task<bool> IsPinnedRecursivelyAsync(Cid cid, CancellationToken cancellationToken) =>
        await client.FindPinAsync(cid, maxDepth: -1, cancellationToken) == KuboPinStatus.Recursive;

    /// <summary>An upload gives its pin no name, so a pin with a name was made by hand.</summary>
    private async Task<bool> IsOwnPinAsync(UploadPin entry, CancellationToken cancellationToken) =>
        !client.IsUnpinDisabled && await client.GetPinNameAsync(entry.Root, direct: false, cancellationToken) is "";

    /// <summary>Removes an entry, and returns whether its anchor was unpinned with it.</summary>
    private async Task<bool> RemoveAnchorAsync(UploadPin entry, CancellationToken cancellationToken)
    {
        if (!Invariant.Holds(entry.IsAnchor, "the pin of a root is never removed as an anchor", entry.Pin, logger)
            || uploads.Gate.IsLeased(entry.Pin) || _journal.TryRemoveShared(entry))
        {
            return false;
        }

        var wasPinned = await TryRemovePinAsync(entry.Pin, cancellationToken);
        _journal.Remove(entry.Pin, entry.Root);
        return wasPinned;
    }

    private async Task<bool> TryRemovePinAsync(Cid cid, CancellationToken cancellationToken)
    {
        var wasPinned = await client.TryRemovePinAsync(cid, cancellationToken);
        Garbage?.Add(cid);
        return wasPinned;
    }

    private async Task UnpinAsync(Cid cid, PinSuspender? suspended, CancellationToken cancellationToken)
    {
        var wasSuspended = suspended?.Find(cid) is not null;
        await client.UnpinAsync(cid, cancellationToken);
        if (suspended is not null && (wasSuspended || suspended.Find(cid) is not null))
        {
            // Healing may have restored the pin meanwhile.
            await suspended.AbandonAsync(cid, cancellationToken);
            await client.UnpinAsync(cid, cancellationToken);
        }
    }

    /// <summary>Replaces a recursive pin by a direct one, unless <c>unpin_disable</c> is set.</summary>
    private async Task NarrowAsync(Cid cid, PinSuspender? suspended, CancellationToken cancellationToken)
    {
        if (cid.Codec == Multicodec.Raw || client.IsUnpinDisabled)
        {
            await PinBlockAsync(cid);
            return;
        }

        // Kubo cannot change the type of a pin, and a garbage collection may run between the two steps. A pin of the same block under its
        // raw CID protects the root meanwhile.
        var block = Cid.CreateV1(Multicodec.Raw, cid.Multihash);
        var wasProtected = await client.FindPinAsync(block, maxDepth: 0, cancellationToken) != KuboPinStatus.Unpinned;
        if (!wasProtected)
            await PinBlockAsync(block);
        await UnpinAsync(cid, suspended, cancellationToken);
        await PinBlockAsync(cid);
        if (!wasProtected)
            await client.UnpinAsync(block, cancellationToken);

        Task PinBlockAsync(Cid each) => client.PinAsync(new KuboPinRequest { Cid = each, MaxDepth = 0 }, null, cancellationToken);
    }
}
