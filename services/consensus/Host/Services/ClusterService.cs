using Cluster.Consensus.Commits;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.RawMessages;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Status;
using Cluster.Contracts;
using Cluster.Hosting.Batching;
using Cluster.Model;
using Cluster.Pinset;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Implements <c>ipfscluster.v1.Cluster</c>.</summary>
[BindServiceMethod(typeof(ClusterBinding), nameof(ClusterBinding.BindService))]
public class ClusterService(
    IConsensus consensus,
    PinOperations operations,
    AllocationReader allocations,
    IServiceProvider services,
    GlobalStatus statuses,
    GlobalStatusListing listing,
    PeersetService membership,
    LocalPeer self,
    AlertList alerts,
    Readiness readiness,
    ListIndexWorker listIndex,
    PeeringManager peering,
    IHostApplicationLifetime lifetime,
    ILoggerFactory loggers)
    : V1.Cluster.ClusterBase
{
    private readonly ILogger _logger = loggers.CreateLogger("cluster");
    private readonly UploadRouter _blocks = services.GetRequiredService<UploadRouter>();
    private readonly ContentCommitter _uploads = services.GetRequiredService<ContentCommitter>();

    /// <summary>See the contract.</summary>
    public override Task<V1.PeerInfo> Id(V1.IdRequest request, ServerCallContext context) =>
        self.DescribeAsync(context.CancellationToken).AsTask();

    /// <summary>See the contract.</summary>
    public override Task<V1.VersionResponse> Version(V1.Empty request, ServerCallContext context) =>
        Task.FromResult(new V1.VersionResponse { Version = LocalPeer.Version });

    /// <summary>See the contract.</summary>
    public override async Task<V1.ReadyResponse> Ready(V1.ReadyRequest request, ServerCallContext context)
    {
        if (request.Wait)
        {
            try
            {
                using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
                await readiness.WhenReady.WaitAsync(ending.Token);
            }
            catch (OperationCanceledException)
            {
                // Deadline expired: the response contains what the peer is waiting for.
            }
        }

        var response = new V1.ReadyResponse { Ready = readiness.IsReady, WaitingFor = readiness.WaitingFor };
        if (listIndex.Percent is { } percent)
            response.ListIndexPercent = percent;
        return response;
    }

    /// <summary>See the contract.</summary>
    public override async Task Peers(
        V1.PeersRequest request, IServerStreamWriter<V1.PeersResponse> responseStream, ServerCallContext context)
    {
        await foreach (var peer in membership.DescribeAllAsync(context.CancellationToken))
            await responseStream.WriteAsync(new V1.PeersResponse { Peers = { peer } }, context.CancellationToken);
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.PeerInfo> PeerAdd(V1.PeerAddRequest request, ServerCallContext context) =>
        membership.AddAsync(request.Peer.ToPeerId(), context.CancellationToken);

    /// <summary>See the contract.</summary>
    public override async Task<V1.Empty> PeerRemove(V1.PeerRemoveRequest request, ServerCallContext context)
    {
        await membership.RemoveAsync(request.Peer.ToPeerId(), context.CancellationToken, request.Force);
        return new V1.Empty();
    }

    /// <summary>See the contract.</summary>
    public override async Task<V1.Pin> Pin(V1.PinRequest request, ServerCallContext context)
    {
        var scope = context.GetScope();
        var write = await ClusterCallHandler.PlanPinAsync(operations, scope, request, context.CancellationToken);
        await operations.WriteAsync(scope, write, context.CancellationToken);
        return write.ToMessage();
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.Pin> Unpin(V1.UnpinRequest request, ServerCallContext context) =>
        UnpinAsync(context.GetScope().WithForce(request.Force), request.Cid.ToCid(), context.CancellationToken);

    /// <summary>See the contract.</summary>
    public override async Task<V1.Pin> PinPath(V1.PinPathRequest request, ServerCallContext context)
    {
        var cid = await operations.ResolveAsync(request.Path, context.CancellationToken);
        var intent = PinIntent.ForCid(context.GetScope(), Model.Pin.WithOptions(cid, request.Options.ToModel()));
        return (await operations.WriteAsync(intent, context.CancellationToken)).ToMessage();
    }

    /// <summary>See the contract.</summary>
    public override async Task<V1.Pin> UnpinPath(V1.UnpinPathRequest request, ServerCallContext context)
    {
        var cid = await operations.ResolveAsync(request.Path, context.CancellationToken);
        return await UnpinAsync(context.GetScope().WithForce(request.Force), cid, context.CancellationToken);
    }

    private async Task<V1.Pin> UnpinAsync(PinScope scope, Ipld.Cid cid, CancellationToken cancellationToken)
    {
        var write = await operations.PlanUnpinAsync(scope, cid, cancellationToken);
        await operations.WriteAsync(scope, write, cancellationToken);
        return operations.DescribeUnpin(scope, write);
    }

    /// <summary>See the contract.</summary>
    public override Task Calls(
        IAsyncStreamReader<V1.CallBatch> requestStream, IServerStreamWriter<V1.CallResultBatch> responseStream, ServerCallContext context) =>
        BatchServer.ServeBatchesAsync(
            BatchAdapters.Cluster, requestStream, responseStream,
            new ClusterCallHandler(operations, allocations, statuses, _blocks, _uploads, context.GetCaller(), _logger).HandleAsync,
            ClusterCallHandler.MaxPendingCalls, lifetime.ApplicationStopping, context.CancellationToken);

    /// <summary>See the contract.</summary>
    public override async Task<V1.Pin> Allocation(V1.AllocationRequest request, ServerCallContext context)
    {
        var pin = await allocations.FindAsync(context.GetScope(), request, context.CancellationToken)
            ?? throw ClusterException.NotPinned();
        return pin.ToMessage();
    }

    /// <summary>Served from the records as they are; see <see cref="ClusterBinding"/>.</summary>
    public async Task Allocations(V1.AllocationsRequest request, IServerStreamWriter<RawMessage> responseStream, ServerCallContext context)
    {
        if (context.GetScope() is { Owner: not null } scope)
        {
            await new OwnedPinStreamer(consensus.State, scope, responseStream).WritePinsAsync(StateService.TypesOf(request.Types_), context.CancellationToken);
            return;
        }

        using var snapshot = consensus.State.CreateSnapshot();
        var filter = new PinFilter { Types = StateService.TypesOf(request.Types_), OmitsPieces = true };
        await PinRecordStreamer.WriteAsync(snapshot, filter, showsExpiry: true, (_, _) => { }, responseStream, context.CancellationToken);
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.GlobalPinInfo> Status(V1.StatusRequest request, ServerCallContext context) =>
        statuses.StatusAsync(context.GetScope(), request.Cid.ToCid(), request.Local, context.CancellationToken).AsTask();

    /// <summary>Forwards the messages undecoded; see <see cref="ClusterBinding"/>.</summary>
    public Task StatusAll(V1.StatusAllRequest request, IServerStreamWriter<RawMessage> responseStream, ServerCallContext context) =>
        request.Cids.Count > 0
            ? StatusOfAsync(context.GetScope(), request, responseStream, context.CancellationToken)
            : context.GetScope() is { Owner: not null } scope
            ? new OwnedPinStreamer(consensus.State, scope, responseStream).WriteStatusesAsync(statuses, request, context.CancellationToken)
            : listing.StatusAllAsync(
                request.StatusMask, request.Local, message => responseStream.WriteAsync(message, context.CancellationToken), context.CancellationToken);

    /// <summary>See the contract.</summary>
    public override Task<V1.GlobalPinInfo> Recover(V1.RecoverRequest request, ServerCallContext context) =>
        statuses.RecoverAsync(context.GetScope(), request.Cid.ToCid(), request.Local, context.CancellationToken).AsTask();

    /// <summary>Forwards the messages undecoded; see <see cref="ClusterBinding"/>.</summary>
    public Task RecoverAll(V1.RecoverAllRequest request, IServerStreamWriter<RawMessage> responseStream, ServerCallContext context) =>
        listing.RecoverAllAsync(
            request.Local, message => responseStream.WriteAsync(message, context.CancellationToken), context.CancellationToken);

    /// <summary>See the contract.</summary>
    public override async Task StreamRepoGc(
        V1.ClusterRepoGcRequest request, IServerStreamWriter<V1.RepoGc> responseStream, ServerCallContext context)
    {
        foreach (var result in (await membership.CollectGarbageAsync(request.Local, context.CancellationToken)).Peers)
        {
            await responseStream.WriteAsync(new V1.RepoGc { Peer = result.Peer, PeerName = result.PeerName, Error = result.Error }, context.CancellationToken);
            foreach (var keys in MessagePages.Split(result.Keys))
                await responseStream.WriteAsync(new V1.RepoGc { Keys = { keys } }, context.CancellationToken);
        }
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.ConnectGraphResponse> ConnectGraph(V1.Empty request, ServerCallContext context) =>
        membership.ConnectGraphAsync(context.CancellationToken);

    /// <summary>See the contract.</summary>
    public override Task<V1.AlertsResponse> Alerts(V1.Empty request, ServerCallContext context)
    {
        var response = new V1.AlertsResponse();
        response.Alerts.Add(alerts.NewestFirst());
        return Task.FromResult(response);
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.BandwidthResponse> Bandwidth(V1.Empty request, ServerCallContext context)
    {
        var response = new V1.BandwidthResponse { Measured = true };
        foreach (var carried in peering.Bandwidth.Current())
        {
            response.Protocols[carried.Protocol] = new V1.BandwidthResponse.Types.Protocol
            {
                TotalIn = carried.Received,
                TotalOut = carried.Sent,
                RateIn = carried.ReceiveRate,
                RateOut = carried.SendRate,
            };
        }

        return Task.FromResult(response);
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.BlockAllocateResponse> BlockAllocate(V1.BlockAllocateRequest request, ServerCallContext context) =>
        _blocks.AllocateAsync(context.GetScope(), request, context.CancellationToken).AsTask();

    private async Task StatusOfAsync(
        PinScope scope, V1.StatusAllRequest request, IServerStreamWriter<RawMessage> responseStream, CancellationToken cancellationToken)
    {
        using var message = new RawMessage(64 << 10);
        foreach (var chunk in request.Cids.Chunk(256))
        {
            var asked = chunk.Select(cid => statuses.StatusAsync(scope, cid.ToCid(), request.Local, cancellationToken).AsTask()).ToList();
            var batch = new V1.GlobalPinInfoBatch();
            for (var i = 0; i < asked.Count; i++)
            {
                try
                {
                    batch.Items.Add(await asked[i]);
                }
                catch (Exception e) when (!cancellationToken.IsCancellationRequested)
                {
                    batch.Failures.Add(new V1.StatusFailure { Cid = chunk[i], Error = GrpcErrors.ItemOf(e, _logger) });
                }
            }

            foreach (var items in MessagePages.Split(batch.Items).DefaultIfEmpty([]))
            {
                message.Clear();
                message.Message(new V1.GlobalPinInfoBatch { Items = { items }, Failures = { batch.Failures } });
                batch.Failures.Clear();
                await responseStream.WriteAsync(message, cancellationToken);
            }
        }
    }
}
