using Cluster.Connector.HostedServices;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;
using Cluster.Hosting.Workers;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Contract = Cluster.Contracts.V1.Connector;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>Connector</c>.</summary>
/// <param name="stopping">Cancelled when the process stops: streams end then with UNAVAILABLE instead of holding the stop up.</param>
[BindServiceMethod(typeof(ConnectorBinding), nameof(ConnectorBinding.BindService))]
public sealed partial class ConnectorService(
    KuboClient client, IpfsHealthWatcher health, ConnectorObserver observer, UploadTracker uploads, PinKeeper pins, UploadKeeper keeper,
    ILogger logger, CancellationToken stopping)
    : Contract.ConnectorBase
{
    private const int PinsOfOneMessage = 512;
    private const int MaxKeysPerMessage = 256;
    private const int MaxProviders = 20;
    private static readonly TimeSpan ProvidersTimeout = TimeSpan.FromSeconds(10);
    private static readonly Empty EmptyResponse = new();
    private static readonly Cid AnyContent = Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, []));

    private readonly PeeringMerger _peering = new(client);

    /// <summary>Timeout for resolving a path. Callers wait a minute, and would not know the reason.</summary>
    public TimeSpan ResolveTimeout { get; init; } = TimeSpan.FromSeconds(50);

    /// <inheritdoc/>
    public override Task<IpfsId> Id(ConnectorIdRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
        ConnectorMapper.Id(await health.IdAsync(TimeSpan.FromMilliseconds(request.MaxAgeMs), cancelled)));

    /// <inheritdoc/>
    public override Task WatchHealth(Empty request, IServerStreamWriter<DaemonHealth> responseStream, ServerCallContext context) =>
        CallAsync(context, async cancelled =>
        {
            await foreach (var state in health.WatchAsync(cancelled))
                await responseStream.WriteAsync(ConnectorMapper.Health(state), CancellationToken.None);
            return EmptyResponse;
        });

    /// <inheritdoc/>
    public override Task Pin(ConnectorPinRequest request, IServerStreamWriter<PinProgress> responseStream, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        var progress = new LatestProgressReporter();
        var pinning = pins.PinAsync(ConnectorMapper.Pin(request), progress, cancelled);
        try
        {
            await progress.SendUntilAsync(pinning, reached => responseStream.WriteAsync(ConnectorMapper.Progress(reached), CancellationToken.None));
        }
        finally
        {
            await pinning;
        }
        await responseStream.WriteAsync(new PinProgress { Done = true }, CancellationToken.None);
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task<Empty> Unpin(ConnectorUnpinRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
        await pins.TryUnpinAsync(request, cancelled)
            ? EmptyResponse
            : throw new RpcException(new Status(StatusCode.Aborted, "the check has expired, or an upload has voided it: check again")));

    /// <inheritdoc/>
    public override Task<BeginCheckResponse> BeginCheck(BeginCheckRequest request, ServerCallContext context) =>
        CallAsync(context, cancelled => pins.Settler.BeginCheckAsync(request, cancelled));

    /// <inheritdoc/>
    public override Task Calls(
        IAsyncStreamReader<ConnectorCallBatch> requestStream, IServerStreamWriter<ConnectorCallResultBatch> responseStream, ServerCallContext context) =>
        ServeCallsAsync(requestStream, responseStream, context.CancellationToken);

    /// <inheritdoc/>
    public override Task<PinStatusResponse> PinStatus(PinStatusRequest request, ServerCallContext context) =>
        CallAsync(context, cancelled => pins.GetStatusAsync(request, cancelled));

    /// <inheritdoc/>
    public override Task ListPins(ListPinsRequest request, IServerStreamWriter<ListPinsResponse> responseStream, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        if (request.Recursive)
            observer.Listed(await ListAsync("recursive", request.WithoutTemporary, responseStream, cancelled));
        if (request.Direct)
            await ListAsync("direct", request.WithoutTemporary, responseStream, cancelled);

        await ThrowIfAwayAsync(cancelled);
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task<ResolveResponse> Resolve(ResolveRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        using var limit = new Deadline(ResolveTimeout, TimeProvider.System, cancelled);
        try
        {
            var resolved = await client.ResolveAsync(request.Path, limit.Token);
            return new ResolveResponse { Cid = resolved.Cid.ToByteString(), Path = resolved.Path };
        }
        catch (KuboResponseException error) when (GrpcErrors.GetPathCode(error.Cause) is { } code)
        {
            throw new Status(code, error.Message).ToException(KuboCauses.Get(error));
        }
        catch (OperationCanceledException) when (!cancelled.IsCancellationRequested)
        {
            throw new RpcException(new Status(
                StatusCode.DeadlineExceeded, $"could not resolve {request.Path}: the IPFS daemon found no blocks for it within {ResolveTimeout.TotalSeconds} s"));
        }
    });

    /// <inheritdoc/>
    public override Task<Block> GetBlock(GetBlockRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        ReadOnlyMemory<byte> data;
        try
        {
            data = await client.GetBlockAsync(request.Cid.ToCid(), cancelled);
        }
        catch (KuboException error) when (error.Cause == KuboErrorCause.HashMismatch)
        {
            throw new Status(GrpcErrors.Code(error), error.Message, error).ToException(ErrorCause.CopyNotHealed);
        }

        data = data[(int)Math.Min(request.Offset, data.Length)..];
        if (request.Length > 0 && request.Length < data.Length)
            data = data[..(int)request.Length];
        return new Block { Cid = request.Cid, Data = UnsafeByteOperations.UnsafeWrap(data) };
    });

    /// <inheritdoc/>
    public override Task<SwarmPeersResponse> SwarmPeers(Empty request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        var response = new SwarmPeersResponse();
        response.Peers.Add((await client.SwarmPeersAsync(cancelled)).Select(peer => peer.ToString()));
        return response;
    });

    /// <inheritdoc/>
    public override Task<ProvidersResponse> FindProviders(ProvidersRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        var providers = await client.FindProvidersAsync(request.Cid.ToCid(), MaxProviders, ProvidersTimeout, cancelled);

        // Kubo remembers that it has announced a CID, also after it has collected the blocks.
        var absent = providers.Count > 0 && await client.ReadLocalBlockAsync(request.Cid.ToCid(), cancelled) is null
            ? (await client.IdAsync(cancelled)).Id.ToString()
            : null;
        return new ProvidersResponse { Providers = { providers.Where(node => node.Key != absent).Select(node => new IpfsId { Id = node.Key, Addresses = { node.Value } }) } };
    });

    /// <inheritdoc/>
    public override Task<Empty> SwarmConnect(SwarmConnectRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        foreach (var address in request.Addresses)
        {
            try
            {
                await client.SwarmConnectAsync(address, cancelled);
                observer.SwarmConnected(address);
            }
            catch (KuboException failure) when (request.Addresses.Count > 1)
            {
                // Of several addresses of a peer one is enough.
                observer.SwarmConnectFailed(failure);
            }
        }
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task<Empty> AddPeering(SwarmConnectRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        await _peering.AddAsync(request.Addresses, cancelled);
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task<AgentResponse> Agent(Empty request, ServerCallContext context) => CallAsync(context, async cancelled =>
        new AgentResponse { Agent = await client.GetAgentAsync(cancelled) });

    /// <inheritdoc/>
    public override Task<ConfigKeyResponse> ConfigKey(ConfigKeyRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
        new ConfigKeyResponse { Json = await client.ConfigKeyAsync(request.Path, cancelled) });

    /// <inheritdoc/>
    public override Task<RepoStatResponse> RepoStat(Empty request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        var stat = await pins.Room.GetStatAsync(cancelled);
        return new RepoStatResponse
        {
            RepoSize = stat.RepoSize,
            StorageMax = stat.StorageMax,
            LimitedByDisk = stat.IsLimitedByDisk,
            NeedsCompaction = stat.NeedsCompaction,
            StoreError = stat.StoreError ?? "",
            HasDoubtfulFetch = pins.Room.HasDoubtfulFetch,
            WantedBytes = pins.Room.WantedBytes,
            Unpins = observer.Unpins - pins.Deleter.CollectionUnpins,
            WaitingPins = { pins.Room.WaitingPins.GetAll().Select(ConnectorMapper.WaitingPin) },
            WaitingUploads = (uint)keeper.Admission.WaitingUploads,
        };
    });

    /// <inheritdoc/>
    public override Task<MeasureFilesResponse> MeasureFiles(Empty request, ServerCallContext context) => CallAsync(context, async cancelled =>
        new MeasureFilesResponse { Bytes = await Space.UserFiles.MeasureAsync(client, cancelled) });

    /// <inheritdoc/>
    public override Task<GetStatedSizeResponse> GetStatedSize(GetStatedSizeRequest request, ServerCallContext context) =>
        CallAsync(context, async cancelled =>
            new GetStatedSizeResponse { Bytes = await client.GetStatedSizeAsync(request.Cid.ToCid(), missingOnly: false, cancelled) });

    /// <inheritdoc/>
    public override Task<MeasurePinResponse> MeasurePin(MeasurePinRequest request, ServerCallContext context) =>
        CallAsync(context, async cancelled =>
            new MeasurePinResponse { Bytes = await PinMeter.MeasureAsync(client, pins.Deleter.Blocks, request.Cid.ToCid(), cancelled) });

    /// <inheritdoc/>
    public override Task<Empty> RejectWaitingUploads(Empty request, ServerCallContext context)
    {
        keeper.Admission.RejectWaiting();
        return Task.FromResult(EmptyResponse);
    }

    /// <inheritdoc/>
    public override Task RepoGc(Empty request, IServerStreamWriter<RepoGcResponse> responseStream, ServerCallContext context) => CallAsync(context, cancelled => uploads.RunOrderedAsync(async () =>
    {
        if (await TryCollectFilesAsync(automatic: null, responseStream, cancelled))
            return EmptyResponse;
        using var announcement = health.AnnounceCollection();
        using var collection = await pins.PrepareCollectionAsync(isOrdered: true, cancelled);
        using var withoutUploads = await uploads.BeginCollectionAsync(cancelled);
        return await CollectAsync(collection, responseStream, cancelled);
    }));

    /// <inheritdoc/>
    public override Task<AwaitedUploads> ListAwaitedUploads(Empty request, ServerCallContext context)
    {
        var ages = uploads.ListAwaitedUploads();
        var oldest = ages.Count > 0 ? ages[0] : TimeSpan.Zero;
        return Task.FromResult(new AwaitedUploads { Count = ages.Count, OldestSeconds = (long)oldest.TotalSeconds });
    }

    /// <inheritdoc/>
    public override Task Collect(CollectRequest request, IServerStreamWriter<RepoGcResponse> responseStream, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        if (await TryCollectFilesAsync(request, responseStream, cancelled))
            return EmptyResponse;
        using var announcement = health.AnnounceCollection();
        using var collection = await pins.PrepareCollectionAsync(isOrdered: false, cancelled);
        var (gap, waited) = await uploads.TryBeginCollectionAsync(TimeSpan.FromSeconds(request.MaxWaitSeconds), cancelled);
        using var withoutUploads = gap;
        await responseStream.WriteAsync(new RepoGcResponse { PutOff = gap is null, WaitedMs = (ulong)waited.TotalMilliseconds }, CancellationToken.None);
        return gap is null ? EmptyResponse : await CollectAsync(collection, responseStream, cancelled);
    });

    /// <inheritdoc/>
    public override Task<InspectStoreResponse> InspectStore(InspectStoreRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        var response = new InspectStoreResponse { IpfsId = ConnectorMapper.Id(await health.IdAsync(TimeSpan.Zero, cancelled)).Id };
        try
        {
            response.IsEmpty = response.IpfsId != request.KnownIpfsId && await client.IsStoreEmptyAsync(cancelled);
        }
        catch (KuboResponseException error) when (!error.IsDaemonAway)
        {
            SpaceLog.BlocksUnknown(logger, error.Message);
        }
        return response;
    });

    /// <inheritdoc/>
    public override Task<PinStoredResponse> PinStored(PinStoredRequest request, ServerCallContext context) =>
        CallAsync(context, cancelled => pins.PinStoredAsync(request, cancelled));

    /// <inheritdoc/>
    public override Task<DropStalePinsResponse> DropStalePins(DropStalePinsRequest request, ServerCallContext context) =>
        CallAsync(context, cancelled => pins.Deleter.DropStalePinsAsync(request, cancelled));

    private async Task<bool> TryCollectFilesAsync(
        CollectRequest? automatic, IServerStreamWriter<RepoGcResponse> responses, CancellationToken cancellationToken)
    {
        var order = new Deletion.CollectionOrder(uploads, response => responses.WriteAsync(response, CancellationToken.None));
        if (!await pins.TryCollectFilesAsync(order with { Automatic = automatic }, cancellationToken))
            return false;
        observer.RepoGcEnded();
        return true;
    }

    private async Task<Empty> CollectAsync(Deletion.Deleter.Collection collection, IServerStreamWriter<RepoGcResponse> responseStream, CancellationToken cancelled)
    {
        var response = new RepoGcResponse();
        await foreach (var item in health.ReportCollectionAsync(collection.RunAsync(cancelled)))
        {
            response.Keys.Add(new RepoGcKey { Key = item.Key is { } key ? key.ToByteString() : ByteString.Empty, Error = item.Error });
            if (item.UnreadableBlock is { } unreadable)
                response.UnreadableBlocks.Add(unreadable.ToByteString());
            if (response.Keys.Count < MaxKeysPerMessage)
                continue;
            await responseStream.WriteAsync(response, CancellationToken.None);
            response = new RepoGcResponse();
        }
        if (response.Keys.Count > 0)
            await responseStream.WriteAsync(response, CancellationToken.None);
        return EmptyResponse;
    }

    private async Task ServeCallsAsync(
        IAsyncStreamReader<ConnectorCallBatch> requests, IServerStreamWriter<ConnectorCallResultBatch> responses, CancellationToken cancellationToken)
    {
        using var handler = new ConnectorCallHandler(pins, health.IsAwayAsync);
        await BatchServer.ServeAsync(
            BatchAdapters.Connector, requests, responses, HandleAsync, ConnectorCallHandler.MaxPendingCalls, stopping, cancellationToken,
            logger);

        ValueTask<ConnectorCallResult> HandleAsync(ConnectorCall call, Action<ConnectorCallResult> sendInterim, CancellationToken token) =>
            call.StoreUpload is { } upload ? StoreUploadAsync(upload, token) : handler.HandleAsync(call, sendInterim, token);
    }

    /// <summary>A shutdown of Kubo ends a listing early without an error. A request for any CID then fails.</summary>
    private async Task ThrowIfAwayAsync(CancellationToken cancellationToken)
    {
        try
        {
            await client.CheckPinAsync(AnyContent, direct: false, cancellationToken);
        }
        catch (KuboException failure)
        {
            if (await health.IsAwayAsync(failure, cancellationToken))
                throw;
        }
    }

    private async Task<long> ListAsync(
        string type, bool withoutTemporary, IServerStreamWriter<ListPinsResponse> responses, CancellationToken cancellationToken)
    {
        long count = 0;
        var response = new ListPinsResponse();
        await foreach (var pin in client.ListPinsAsync(type, cancellationToken))
        {
            if (pin.Kind == KuboPinStatus.Unknown)
                continue;
            count++;
            if (withoutTemporary && pins.IsTemporary(pin.Cid))
                continue;
            response.Items.Add(new ListPinsResponse.Types.Item { Cid = pin.Cid.ToByteString(), Pin = ConnectorMapper.PinKind(pin.Kind) });
            if (response.Items.Count < PinsOfOneMessage)
                continue;
            await responses.WriteAsync(response, CancellationToken.None);
            response = new ListPinsResponse();
        }
        if (response.Items.Count > 0)
            await responses.WriteAsync(response, CancellationToken.None);
        return count;
    }

    /// <summary>
    /// Asks, and turns failures into statuses. Answers are written without the token: one that is cancelled within a write would break
    /// the call as CANCELLED.
    /// </summary>
    private async Task<T> CallAsync<T>(ServerCallContext context, Func<CancellationToken, Task<T>> ask)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        try
        {
            return await ask(ended.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the connector is shutting down"));
        }
        catch (Exception failure) when (failure is KuboException or OperationCanceledException)
        {
            Failed(failure);
            throw GrpcErrors.Rpc(failure);
        }
    }

    private void Failed(Exception failure)
    {
        pins.Room.Observe(failure);
        if (failure is KuboException { IsDaemonAway: true })
            health.RequestCheck();
    }
}
