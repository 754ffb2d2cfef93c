using Cluster.Connector.Deletion;
using Cluster.Connector.Healing;
using Cluster.Connector.Services;
using Cluster.Connector.Space;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Lifetime;
using Google.Protobuf;
using KuboRpc;

namespace Cluster.Connector.Uploads;

/// <summary>Changes the pins of the IPFS daemon for the tracker and for uploads, so that neither undoes the other. Thread-safe.</summary>
/// <remarks>A fetcher takes the place of the client for pins.</remarks>
public sealed class PinKeeper(
    IKuboStore client, UploadRecords uploads, Deleter deleter, IPinsetReader pinset, TimeProvider timeProvider, ILogger logger,
    IKuboRepository? fetcher = null)
{
    private readonly UploadJournal _journal = uploads.Journal;

    /// <summary>The pins that healing would restore after their unpin; null without healing.</summary>
    public PinSuspender? Suspended { get; init; }

    /// <summary>The free space of the IPFS daemon.</summary>
    public RoomGuard Room { get; } = new(fetcher ?? client, timeProvider, logger);

    internal Deleter Deleter => deleter;

    internal UploadSettler Settler { get; } = new(uploads.Unsettled, uploads.Journal, pinset, timeProvider, logger);

    internal UploadPinSweeper Sweeper { get; } = new(uploads, deleter, pinset, timeProvider, logger);

    /// <summary>Pins a CID. An upload's pin of it is the caller's from now on, and its anchors are removed.</summary>
    public async Task PinAsync(KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        var cid = request.Cid;
        try
        {
            await uploads.Gate.PinAsync(cid, interrupted => deleter.Fetches.RunAsync(cid, PinOnceAsync, interrupted), cancellationToken);
        }
        catch (Exception error) when (error is not NotBatchedException)
        {
            deleter.Garbage?.Add(cid);
            throw;
        }

        await Sweeper.ForEachAsync(_journal.GetByRoot(cid).Where(static entry => entry.IsAnchor), TakeOverAsync);

        Task PinOnceAsync(CancellationToken interrupted)
        {
            _journal.Remove(cid, cid);
            uploads.Unsettled.Settle(uploads.Unsettled.Get(cid).Where(static upload => upload.Sender.IsEmpty));
            var named = _journal.GetByRoot(cid).FirstOrDefault(static entry => entry.Name.Length > 0);
            return Room.PinAsync(named is null ? request : request with { Name = named.Name }, progress, interrupted);
        }

        Task TakeOverAsync(UploadPin anchor)
        {
            // A candidate that is pinned after its upload was the root.
            var candidates = anchor.Pinning == UploadPinning.Candidates ? _journal.GetAll() : [];
            foreach (var other in candidates.Where(other => other.Pin == anchor.Pin && other.Root != cid))
                _journal.TryRemoveShared(other);
            return deleter.RemoveCoveredAnchorAsync(anchor, cancellationToken);
        }
    }

    /// <summary>Unpins a CID. Returns false if an upload forbids that, so that the caller has to check again.</summary>
    public async Task<bool> TryUnpinAsync(ConnectorUnpinRequest request, CancellationToken cancellationToken)
    {
        var isDone = await deleter.TryUnpinAsync(request, Suspended, cancellationToken);
        if (!request.Ticket.IsEmpty || request.Release || request.KeepRoot)
            return isDone;

        // A caller without a ticket does not try again, so whatever is left becomes a spare pin of an upload.
        var cid = request.Cid.ToCid();
        if (!isDone)
            _journal.TryAdd(new UploadPin(cid, cid, timeProvider.GetUtcNow()) { Pinning = UploadPinning.Roots });
        await Sweeper.AbandonAsync(_journal.GetByRoot(cid), cancellationToken);
        return true;
    }

    /// <summary>Returns the pin of a CID, and whether an upload that has not failed keeps blocks for it.</summary>
    public async Task<PinStatusResponse> GetStatusAsync(PinStatusRequest request, CancellationToken cancellationToken)
    {
        // In this order, blocks that pass from an upload's pin to that of their root are seen in one of the two.
        var cid = request.Cid.ToCid();
        var hasUpload = _journal.GetByRoot(cid).Any(static entry => !entry.IsAbandoned);
        var pin = await client.FindPinAsync(cid, request.MaxDepth, cancellationToken);
        return new PinStatusResponse { Pin = ConnectorMapper.PinKind(pin), HasUpload = hasUpload };
    }

    /// <summary>Returns whether a pin belongs to an upload or a collection, so that the connector removes it by itself.</summary>
    public bool IsTemporary(Ipld.Cid pin) => _journal.HasPin(pin) || uploads.Gate.IsLeased(pin);

    /// <summary>Settles an upload that has failed, and marks its pins as spare.</summary>
    public Task AbortAsync(ByteString uploadId, CancellationToken cancellationToken)
    {
        var id = uploadId.ToBase64();
        return AbandonAsync(uploadId, uploadId.IsEmpty ? [] : _journal.GetAll().Where(entry => entry.UploadId == id), cancellationToken);
    }

    /// <inheritdoc cref="IPinsetReader.FindSpaceUseAsync"/>
    public Task<string?> FindSpaceUseAsync(CancellationToken cancellationToken) => pinset.FindSpaceUseAsync(cancellationToken);

    /// <summary>Pins those of some CIDs whose blocks are all stored, and also names the others whose root block is stored.</summary>
    public async Task<PinStoredResponse> PinStoredAsync(PinStoredRequest request, CancellationToken cancellationToken)
    {
        var response = new PinStoredResponse();
        foreach (var (cids, maxDepth) in new[] { (request.Recursive, -1), (request.Direct, 0) })
        {
            foreach (var chunk in cids.Select(static cid => cid.ToCid()).Chunk(StoredPartsWalk.BlocksPerLookup))
            {
                foreach (var cid in await client.FindStoredAsync(chunk, cancellationToken))
                {
                    var isPinned = await TryPinStoredAsync(new() { Cid = cid, MaxDepth = maxDepth }, cancellationToken);
                    (isPinned ? response.Cids : response.Unpinned).Add(cid.ToByteString());
                }
            }
        }

        return response;
    }

    /// <summary>Settles uploads and sweeps their pins until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancellationToken) =>
        TaskGroup.RunAsync([Settler.RunAsync, Sweeper.RunAsync], cancellationToken);

    /// <inheritdoc cref="Deleter.PrepareCollectionAsync"/>
    internal Task<Deleter.Collection> PrepareCollectionAsync(bool isOrdered, CancellationToken cancellationToken) =>
        deleter.PrepareCollectionAsync(pinset, isOrdered, cancellationToken);

    /// <inheritdoc cref="Deleter.TryCollectFilesAsync"/>
    internal Task<bool> TryCollectFilesAsync(CollectionOrder order, CancellationToken cancellationToken) =>
        deleter.TryCollectFilesAsync(order, pinset, cancellationToken);

    /// <summary>Starts an upload.</summary>
    internal UploadSession BeginUpload() => new(client, _journal, uploads.Gate, uploads.Unsettled, timeProvider)
    {
        IsSuspended = cid => Suspended?.Find(cid) is { IsDirect: false },
    };

    /// <summary>Ends an upload that has failed, and marks its pins as spare.</summary>
    internal Task FailAsync(UploadSession session, CancellationToken cancellationToken)
    {
        session.Dispose();
        deleter.Garbage?.RequireFullCollection();
        return AbandonAsync(session.UploadId, session.Entries, cancellationToken);
    }

    private async Task<bool> TryPinStoredAsync(KuboPinRequest request, CancellationToken cancellationToken)
    {
        var cid = request.Cid;
        var pin = await client.FindPinAsync(cid, request.MaxDepth, cancellationToken);
        if (pin == KuboPinStatus.Recursive || (pin == KuboPinStatus.Direct && request.MaxDepth == 0))
            return true;

        // Kubo would search the network for a missing block, even if it is told to stay offline.
        if (request.MaxDepth != 0 && await StoredPartsWalk.FindGapAsync(client, deleter.Blocks.Table, cid, cancellationToken) is not null)
            return false;
        try
        {
            await uploads.Gate.PinAsync(cid, interrupted => deleter.Fetches.RunAsync(cid, PinOnceAsync, interrupted), cancellationToken);
            return true;
        }
        catch (KuboException error)
            when (error is { IsDaemonAway: false, Cause: not (KuboErrorCause.DiskFull or KuboErrorCause.OutOfResources) }
                and not KuboTimeoutException)
        {
            SpaceLog.NotOffered(logger, cid, error.Message);
            return false;
        }

        Task PinOnceAsync(CancellationToken interrupted) => client.PinAsync(request, null, interrupted);
    }

    private Task AbandonAsync(ByteString uploadId, IEnumerable<UploadPin> entries, CancellationToken cancellationToken)
    {
        uploads.Unsettled.Settle(uploadId.IsEmpty ? [] : uploads.Unsettled.GetAll().Where(upload => upload.Id == uploadId));
        return Sweeper.AbandonAsync(entries, cancellationToken);
    }
}
