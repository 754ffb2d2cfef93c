using Cluster.Connector.Healing;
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
public sealed class ConnectorService(
    KuboClient client, IpfsHealthWatcher health, ConnectorObserver observer, UploadTracker uploads, PinKeeper pins, ILogger logger, CancellationToken stopping)
    : Contract.ConnectorBase
{
    private const int PinsOfOneMessage = 512;
    private const int MaxKeysPerMessage = 256;
    private const int MaxProviders = 20;
    private static readonly TimeSpan ProvidersTimeout = TimeSpan.FromSeconds(10);
    private static readonly Empty EmptyResponse = new();
    private static readonly Cid AnyContent = Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, []));

    private readonly SharedImports _imports = new(client.ImportAtOnceAsync, stopping);
    private readonly SharedBlockLookups _lookups = new(blocks => client.FindMissingBlocksAsync(blocks, stopping));

    /// <summary>Timeout for resolving a path. Callers wait a minute, and would not know the reason.</summary>
    public TimeSpan ResolveTimeout { get; init; } = TimeSpan.FromSeconds(50);

    /// <summary>Decides when streamed uploads may send blocks.</summary>
    public UploadAdmission Admission { get; init; } = new(uploads, pins.Room, TimeProvider.System);

    /// <summary>Heals the damaged copies that uploads meet; null without healing.</summary>
    public UploadHealer? Healer { get; init; }

    /// <summary>Without it, every upload looks for existing pins of its roots.</summary>
    public KnownDamage? Damage { get; init; }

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
            observer.Listed(await ListAsync("recursive", responseStream, cancelled));
        if (request.Direct)
            await ListAsync("direct", responseStream, cancelled);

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
    public override Task PutBlocks(
        IAsyncStreamReader<PutBlocksRequest> requestStream, IServerStreamWriter<PutBlocksResponse> responseStream, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        var end = await client.WatchAsync(token => StoreAndHealAsync(requestStream, responseStream, token), TimeProvider.System, cancelled);
        if (end is not null)
            await responseStream.WriteAsync(new PutBlocksResponse { Pinned = true }, CancellationToken.None);
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task KeepUpload(
        IAsyncStreamReader<KeepUploadRequest> requestStream, IServerStreamWriter<KeepUploadResponse> responseStream, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        // A call that breaks removes no pin: the upload goes on without it.
        using var upload = await Admission.BeginAsync(cancelled);
        using var session = pins.BeginUpload();
        observer.BlockStreamOpened();
        try
        {
            await responseStream.WriteAsync(new KeepUploadResponse(), CancellationToken.None);
            await foreach (var request in requestStream.ReadAllAsync(cancelled))
            {
                if (request.FullDiskError.Length > 0)
                    pins.Room.OnDiskFull(request.FullDiskError);
                var response = new KeepUploadResponse();
                if (request.Claim is { } claim)
                    response.Pins.Add((await ClaimAsync(session, claim, upload.IsPaced, cancelled)).Select(pin => pin.ToByteString()));
                else if (request.Check is not null || request.Pause is not null)
                    response.MustPause = await PaceAsync(upload, session, request, cancelled);
                else if (request.BeginRequest is not null)
                    await upload.BeginRequestAsync(cancelled);
                else if (request.Stored is { } stored)
                    observer.BlocksWritten(stored.Blocks, (long)stored.Bytes);
                else if (request.Failed is not null)
                    await pins.FailAsync(session, cancelled);
                if (request.Claim is { End: not null })
                    response.KnownRoots.Add(session.KnownRoots.Select(static root => root.ToByteString()));
                await responseStream.WriteAsync(response, CancellationToken.None);
            }
        }
        finally
        {
            observer.BlockStreamEnded();
        }
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task<Empty> AbortUpload(AbortUploadRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        await pins.AbortAsync(request.UploadId, cancelled);
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task<Empty> HealUpload(HealUploadRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        await HealAsync(request, cancelled);
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task TrackUpload(
        IAsyncStreamReader<UploadReport> requestStream, IServerStreamWriter<Empty> responseStream, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        using var upload = await uploads.BeginAsync(cancelled);
        observer.BlockStreamOpened();
        try
        {
            await responseStream.WriteAsync(EmptyResponse, CancellationToken.None);
            await foreach (var report in requestStream.ReadAllAsync(cancelled))
            {
                observer.BlocksWritten(report.Blocks, (long)report.Bytes);
                if (!report.UnpinnedRoot.IsEmpty)
                    upload.Add(report.UnpinnedRoot.ToCid());
            }
        }
        finally
        {
            observer.BlockStreamEnded();
        }
        return EmptyResponse;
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
        await client.AddPeeringAsync(request.Addresses, cancelled);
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
            HasDoubtfulFetch = pins.Room.HasDoubtfulFetch,
            WantedBytes = pins.Room.WantedBytes,
            Unpins = observer.Unpins - pins.Deleter.CollectionUnpins,
            WaitingPins = { pins.Room.WaitingPins.GetAll().Select(ConnectorMapper.WaitingPin) },
            WaitingUploads = (uint)Admission.WaitingUploads,
        };
    });

    /// <inheritdoc/>
    public override Task<GetStatedSizeResponse> GetStatedSize(GetStatedSizeRequest request, ServerCallContext context) =>
        CallAsync(context, async cancelled =>
            new GetStatedSizeResponse { Bytes = await client.GetStatedSizeAsync(request.Cid.ToCid(), missingOnly: false, cancelled) });

    /// <inheritdoc/>
    public override Task<MeasurePinResponse> MeasurePin(MeasurePinRequest request, ServerCallContext context) =>
        CallAsync(context, async cancelled =>
            new MeasurePinResponse { Bytes = await PinMeter.MeasureAsync(client, request.Cid.ToCid(), cancelled) });

    /// <inheritdoc/>
    public override Task<Empty> RejectWaitingUploads(Empty request, ServerCallContext context)
    {
        Admission.RejectWaiting();
        return Task.FromResult(EmptyResponse);
    }

    /// <inheritdoc/>
    public override Task RepoGc(Empty request, IServerStreamWriter<RepoGcResponse> responseStream, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        using var collection = await pins.PrepareCollectionAsync(cancelled);
        using var withoutUploads = await uploads.BeginCollectionAsync(cancelled);
        await context.WriteResponseHeadersAsync([]);
        return await CollectAsync(collection, responseStream, cancelled);
    });

    /// <inheritdoc/>
    public override Task Collect(CollectRequest request, IServerStreamWriter<RepoGcResponse> responseStream, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        using var collection = await pins.PrepareCollectionAsync(cancelled);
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

    /// <returns>The end that the sender has named.</returns>
    private async Task<UploadEnd?> StoreAndHealAsync(
        IAsyncStreamReader<PutBlocksRequest> requests, IServerStreamWriter<PutBlocksResponse> responses, CancellationToken cancelled)
    {
        UploadEnd? end = null;
        var comparison = new BlockComparison(client, TimeProvider.System);
        var claims = new UploadClaims(() => comparison.LimitPinning(end));
        var blocks = claims.ObserveAsync(ReadBlocksAsync(requests, received => end = received, cancelled), cancelled);
        var knownRoots = await StoreBlocksAsync(comparison.ObserveAsync(blocks, cancelled), claims, responses, cancelled);
        await HealAsync(comparison.CreateRequest(end, knownRoots), cancelled);
        if (comparison.HasSpares)
        {
            var wanted = new UploadClaims(() => end);
            await StoreBlocksAsync(wanted.ObserveAsync(comparison.ReadSparesAsync(cancelled), cancelled), wanted, null, cancelled);
        }

        return end;
    }

    /// <returns>The roots that the IPFS daemon had pinned before.</returns>
    private async Task<IReadOnlyCollection<Cid>> StoreBlocksAsync(
        IAsyncEnumerable<KuboBlock> blocks, UploadClaims claims, IServerStreamWriter<PutBlocksResponse>? responses,
        CancellationToken cancelled)
    {
        using var upload = await Admission.BeginAsync(cancelled);
        using var session = pins.BeginUpload();
        try
        {
            var storing = client.StoreBlocksAsync(
                blocks,
                (anchor, isLast, token) => ClaimAsync(session, claims.Create(anchor, isLast), upload.IsPaced, token),
                upload,
                cancelled);
            await foreach (var written in storing)
            {
                if (responses is not null)
                    await responses.WriteAsync(new PutBlocksResponse { Written = (uint)written }, CancellationToken.None);
            }
        }
        catch
        {
            await pins.FailAsync(session, stopping);
            throw;
        }
        return session.KnownRoots;
    }

    /// <summary>Heals the copies that an ended upload has met. The upload fails, and loses its pins, if one stays damaged.</summary>
    private async Task HealAsync(HealUploadRequest? request, CancellationToken cancellationToken)
    {
        if (request is null || Healer is null || await Healer.HealAsync(request, cancellationToken) is not { } damage)
            return;
        await pins.AbortAsync(request.UploadId, cancellationToken);
        throw damage;
    }

    private async ValueTask<ConnectorCallResult> StoreUploadAsync(PutBlocksRequest request, CancellationToken cancellationToken)
    {
        var small = SmallUpload.Parse(request);
        using var place = _imports.Reserve();
        try
        {
            await HealAsync(await ImportAsync(small, cancellationToken), cancellationToken);
            return new ConnectorCallResult { Done = EmptyResponse };
        }
        catch (KuboException error)
        {
            // The error does not mark the peer as full, as that of a larger upload does not: adds work again as soon as the disk has room.
            throw GrpcErrors.Rpc(error);
        }
    }

    /// <returns>The healing that the stored copies need, or null.</returns>
    private async Task<HealUploadRequest?> ImportAsync(SmallUpload small, CancellationToken cancellationToken)
    {
        using var upload = await uploads.BeginAsync(cancellationToken);
        using var session = pins.BeginUpload();
        observer.BlockStreamOpened();
        try
        {
            // Even content without a pin may be stored, because the blocks of a removed pin stay until a garbage collection.
            var comparison = new BlockComparison(client, TimeProvider.System) { Lookups = _lookups };
            await comparison.AddAsync(small.Blocks, cancellationToken);

            // A pin of content that has no stored block keeps nothing. It matters only if the tracker has to hear of its healing.
            session.SkipsPinLookups = small.IsWhole && comparison.AreAllMissing && Damage?.IsAbsent() == true;
            var import = small.CreateImport(await ClaimAsync(session, small.Claim, isPaced: false, cancellationToken));
            if (comparison.HasSpares)
                throw new RpcException(new Status(StatusCode.Aborted, "a stored block of this upload is corrupt: stream it"));
            if (small.CanShareImport)
                await _imports.ImportAsync(import, cancellationToken);
            else
                await _imports.ImportAloneAsync(import, cancellationToken);
            observer.BlocksWritten(small.BlockCount, small.Bytes);
            return comparison.CreateRequest(small.Claim.End, session.KnownRoots);
        }
        catch
        {
            observer.BlockStreamFailed();
            await pins.FailAsync(session, stopping);
            throw;
        }
        finally
        {
            observer.BlockStreamEnded();
        }
    }

    private static async IAsyncEnumerable<KuboBlock> ReadBlocksAsync(
        IAsyncStreamReader<PutBlocksRequest> requests,
        Action<UploadEnd> ended,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var request in requests.ReadAllAsync(cancellationToken))
        {
            foreach (var block in request.Blocks)
                yield return new KuboBlock(block.Cid.ToCid(), block.Data.Memory);
            if (request.End is { } end)
                ended(end);
        }
    }

    /// <summary>Handles a check or a pause, and returns whether the upload must pause. One that gets no room loses its pins.</summary>
    private async Task<bool> PaceAsync(
        UploadAdmission.Upload upload, UploadSession session, KeepUploadRequest request, CancellationToken cancellationToken)
    {
        try
        {
            if (request.Check is { Idle: true })
                return await upload.MustPauseWhileIdleAsync(cancellationToken);
            if (request.Check is { } check)
                return await upload.MustPauseAsync(check.Last, cancellationToken);
            await upload.PauseAsync(cancellationToken);
            return false;
        }
        catch (RpcException)
        {
            await pins.FailAsync(session, cancellationToken);
            throw;
        }
    }

    /// <summary>
    /// Returns the CIDs that an upload must pin now. An upload that has filled the repository fails, and loses its pins, unless it is
    /// paced and so can wait for room.
    /// </summary>
    private async Task<IReadOnlyList<Cid>> ClaimAsync(
        UploadSession session, KeepUploadRequest.Types.Claim claim, bool isPaced, CancellationToken cancellationToken)
    {
        if (isPaced || await pins.Room.FindFullAsync(cancellationToken) is not { } stat)
            return await session.ClaimAsync(claim, cancellationToken);
        await pins.FailAsync(session, cancellationToken);
        throw await Admission.DescribeAsync(stat, cancellationToken);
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

    private async Task<long> ListAsync(string type, IServerStreamWriter<ListPinsResponse> responses, CancellationToken cancellationToken)
    {
        long count = 0;
        var response = new ListPinsResponse();
        await foreach (var pin in client.ListPinsAsync(type, cancellationToken))
        {
            if (pin.Kind == KuboPinStatus.Unknown)
                continue;
            count++;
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
