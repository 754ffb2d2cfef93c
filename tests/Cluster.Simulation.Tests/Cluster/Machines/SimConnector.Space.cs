using Cluster.Connector.Deletion;
using Cluster.Connector.Services;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The product's classes decide which pins and uploads fit, and when they pause for a collection. This class is their IPFS daemon.
internal sealed partial class SimConnector : IKuboRepository
{
    private RoomGuard Room => Keeper.Room;

    private UploadTracker Uploads => field ??= new(process.Clock);

    private UploadAdmission Admission => field ??= new(Uploads, Room, process.Clock)
    {
        PeerName = _machine.ToString(),
        MakesRoom = _cluster.Settings.Cluster.GcInterval > TimeSpan.Zero && _cluster.BrokenFeature != BrokenFeature.UploadsGetNoRoom,
    };

    /// <summary>Returns the size of the repository as the monitor is told it. The IPFS daemon must be up.</summary>
    public Task<RepoStat> GetStatAsync() => Room.GetStatAsync(CancellationToken.None);

    public override async Task<RepoStatResponse> RepoStat(Empty request, ServerCallContext context)
    {
        OpenRepo();
        var stat = await GetStatAsync();
        _cluster.Graces.Observe(_machine);
        return new()
        {
            RepoSize = stat.RepoSize,
            StorageMax = stat.StorageMax,
            Unpins = _unpins - Keeper.Deleter.CollectionUnpins,
            WaitingPins = { Room.WaitingPins.GetAll().Select(ConnectorMapper.WaitingPin) },
            WaitingUploads = (uint)Admission.WaitingUploads,
        };
    }

    public override Task RepoGc(Empty request, IServerStreamWriter<RepoGcResponse> responseStream, ServerCallContext context) =>
        MapErrorsAsync(CollectAsync(automatic: null, responseStream, context.CancellationToken));

    public override Task Collect(CollectRequest request, IServerStreamWriter<RepoGcResponse> responseStream, ServerCallContext context) =>
        MapErrorsAsync(CollectAsync(request, responseStream, context.CancellationToken));

    public override Task<InspectStoreResponse> InspectStore(InspectStoreRequest request, ServerCallContext context) =>
        Task.FromResult(new InspectStoreResponse
        {
            IpfsId = _machine.IpfsId,
            IsEmpty = !OpenRepo().Blocks.Any() || _cluster.BrokenFeature == BrokenFeature.CollectsOldBlocks,
        });

    public override async Task<PinStoredResponse> PinStored(PinStoredRequest request, ServerCallContext context)
    {
        var pinning = Keeper.PinStoredAsync(request, context.CancellationToken);
        await MapErrorsAsync(pinning);
        foreach (var content in (await pinning).Cids.Select(_cluster.FindContent))
            _cluster.Note("offers of old blocks", $"  {_machine} offers its old blocks of {content}", content);
        return await pinning;
    }

    public override async Task<DropStalePinsResponse> DropStalePins(DropStalePinsRequest request, ServerCallContext context)
    {
        var dropping = Keeper.Deleter.DropStalePinsAsync(request, context.CancellationToken);
        await MapErrorsAsync(dropping);
        return await dropping;
    }

    public override Task<MeasurePinResponse> MeasurePin(MeasurePinRequest request, ServerCallContext context)
    {
        var content = _cluster.FindContent(request.Cid);
        return Task.FromResult(new MeasurePinResponse { Bytes = OpenRepo().Pins.Contains(content) ? (ulong)content.Bytes : 0 });
    }

    /// <summary>Nobody uses the file system of a simulated IPFS daemon.</summary>
    public override Task<MeasureFilesResponse> MeasureFiles(Empty request, ServerCallContext context)
    {
        OpenRepo();
        return Task.FromResult(new MeasureFilesResponse());
    }

    public override Task<Empty> RejectWaitingUploads(Empty request, ServerCallContext context)
    {
        Admission.RejectWaiting();
        return Task.FromResult(new Empty());
    }

    Task<RepoStat> IKuboRepository.RepoStatAsync(CancellationToken cancellationToken) =>
        Task.FromResult(new RepoStat((ulong)ReachRepo().Bytes, (ulong)_machine.Disk.StorageMax));

    Task<bool> IKuboRepository.IsPinnedAsync(Cid cid, CancellationToken cancellationToken) =>
        Task.FromResult(ReachRepo().Pins.Contains(Find(cid)));

    ulong? IKuboRepository.TakeImportedPin(Cid cid) => null;

    async Task<ulong> IKuboRepository.GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken)
    {
        var content = Find(cid);
        while (!ReachRepo().Has(content.Root))
            await SearchAsync(content, content.Root, cancellationToken);
        return (ulong)(missingOnly ? ReachRepo().GetMissingBytes(content) : content.Bytes);
    }

    async Task<KuboPinOutcome> IKuboRepository.PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        if (ReachRepo().UnpinnableNodes.Contains(request.Cid) || FindOrNull(request.Cid) is { IsUnpinnable: true })
            throw new InvalidKuboResponseException("pin: the block cannot be decoded");
        if (FindOrNull(request.Cid) is null)
        {
            ReachRepo().Anchors[request.Cid] = GetBlocks(request.Cid);
            return KuboPinOutcome.Added;
        }

        var content = Find(request.Cid);
        var start = process.Clock.GetTimestamp();
        var blocks = request.MaxDepth == 0 ? [content.Root] : content.Blocks;
        var fetched = new List<SimBlock>();
        CheckContinuedFetch(request, content);

        for (var received = 2; content.IsEndless && !request.IsBatchOnly; received++)
        {
            await Task.Delay(SearchInterval, process.Clock, cancellationToken);
            progress?.Report(new KuboPinProgress(received, received));
        }

        // Kubo walks all blocks of a delta before it pins the root, so an unpin of the base can come first.
        if (Records.Journal.GetByRoot(request.Cid).Any(entry => entry.Pinning == UploadPinning.Blocks))
            await Task.Delay(_machine.ExtraWalkTime + _cluster.Random.Seconds(0, 0.5), process.Clock, cancellationToken);
        while (Array.Find(blocks, block => !ReachRepo().Has(block) && !(_machine.IsLying && block.IsLeaf)) is { } missing)
        {
            if (request.IsBatchOnly)
                throw new NotBatchedException();
            if (process.Clock.GetElapsedTime(start) > PinTimeout)
                throw new KuboTimeoutException("context canceled", KuboErrorCause.NoProgress);
            if (_cluster.Slowness.IsActive && IsOffered(content, missing))
            {
                await _cluster.Slowness.FetchAsync(process, missing, progress, cancellationToken);
                start = process.Clock.GetTimestamp();
            }

            await Task.Delay(_machine.ExtraFetchTime, process.Clock, cancellationToken);
            await SearchAsync(content, missing, cancellationToken);

            // The bytes of an unfinished fetch count against a quota, and its blocks decide whether it is continued.
            if (!(_cluster.HasLimits || ContinuesFetches) || !ReachRepo().Has(missing))
                continue;
            fetched.Add(missing);
            progress?.Report(new KuboPinProgress(fetched.Count, fetched.Sum(block => block.Size)));
        }

        if (request.MaxDepth == 0 && content.HasMoreThanRoot)
        {
            PinRoot(content);
            return KuboPinOutcome.Added;
        }

        progress?.Report(new KuboPinProgress(content.Blocks.Length, content.Bytes));
        ReachRepo().Uploads.Remove(content);
        ReachRepo().DirectPins.Remove(content);
        ReachRepo().Leftovers.Remove(content);
        ReachRepo().Pins.Add(content);
        _cluster.Oracle.OnPinned(_machine, content);
        return KuboPinOutcome.Added;
    }

    private async Task CollectAsync(
        CollectRequest? automatic, IServerStreamWriter<RepoGcResponse> responses, CancellationToken cancellationToken)
    {
        _cluster.Count("attempts to collect");
        var order = new CollectionOrder(Uploads, response => responses.WriteAsync(response, CancellationToken.None));
        if (await Keeper.TryCollectFilesAsync(order with { Automatic = automatic }, cancellationToken))
            return;
        var maxWait = TimeSpan.FromSeconds(automatic?.MaxWaitSeconds ?? 3600);
        using var collection = await Keeper.PrepareCollectionAsync(isOrdered: false, cancellationToken);
        var (gap, waited) = await Uploads.TryBeginCollectionAsync(maxWait, cancellationToken);
        using var withoutUploads = gap;
        await responses.WriteAsync(new() { PutOff = gap is null, WaitedMs = (ulong)waited.TotalMilliseconds }, CancellationToken.None);
        if (gap is null)
            return;
        await collection.RunAsync(cancellationToken).CountAsync(cancellationToken);
        _cluster.Count("automatic collections");
    }

    private Content Find(Cid cid) => _cluster.FindContent(cid.ToByteString());

    private SimRepo ReachRepo() => _machine.IsIpfsUp && process.IsAlive ? _machine.Repo : throw new KuboUnreachableException(Away);

    /// <summary>Searches a block once, and stores it if it is found.</summary>
    private async Task SearchAsync(Content content, SimBlock block, CancellationToken cancellationToken)
    {
        var isOffered = IsOffered(content, block);
        await Task.Delay(isOffered ? _cluster.Random.Seconds(0.05, 1) : SearchInterval, process.Clock, cancellationToken);
        if (isOffered && IsOffered(content, block))
            Store(block);
    }

    private void Store(SimBlock block)
    {
        var repo = ReachRepo();
        if (!repo.Has(block) && repo.Bytes + block.Size > _machine.Disk.Capacity)
        {
            _cluster.Graces.OnDiskFull(_machine);
            throw new InvalidKuboResponseException(DiskFull);
        }

        if (!(_machine.IsLying && block.IsLeaf))
            repo.Put(block);
    }
}
