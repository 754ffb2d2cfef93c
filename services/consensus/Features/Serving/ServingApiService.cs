using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Serving;

/// <summary>The contract <c>ServingService</c>.</summary>
internal sealed class ServingApiService(
    ContentLocator locator,
    SearchLimiter searches,
    IPeerCalls calls,
    IRemotePeers remote,
    Readiness readiness,
    IHostApplicationLifetime lifetime) : V1.ServingService.ServingServiceBase
{
    public override Task<V1.ContentLocation> Locate(V1.LocateRequest request, ServerCallContext context) => readiness.IsReady
        ? locator.LocateAsync(request, context.CancellationToken)
        : throw new ClusterException(ClusterErrorKind.Unavailable, $"the peer is starting and waits for {readiness.WaitingFor}");

    public override async Task<V1.CheckHolderResponse> CheckHolder(V1.CheckHolderRequest request, ServerCallContext context)
    {
        var peer = request.Peer.ToPeerId();
        var result = await calls.CallAsync(peer, HoldsHandler.Method, request, context.CancellationToken);
        if (result.Succeeded)
            return result.Value;
        if (result.Error.Kind != PeerFailure.Unsupported)
            return HoldsHandler.CreateUnavailable(result.Error.Message);
        return new() { State = request.AcceptStatus ? await ReadStatusAsync(peer, request, context) : V1.HolderState.Unsupported };
    }

    public override Task<V1.ListDeniedResponse> ListDenied(V1.Empty request, ServerCallContext context)
    {
        var list = locator.Denials;
        return Task.FromResult(
            new V1.ListDeniedResponse { Revision = list.Revision, Cids = { list.Cids.Select(static cid => cid.ToByteString()) } });
    }

    public override Task<V1.SearchBlockResponse> SearchBlock(V1.SearchBlockRequest request, ServerCallContext context) =>
        searches.SearchAsync(
            new(request.ShardedPin.ToOptionalCid(), request.Cid.ToCid()), request.LikelyPeer.ToOptionalPeerId(), context.CancellationToken);

    public override async Task ReadFromHolder(
        V1.HolderRead request, IServerStreamWriter<V1.HolderPart> responseStream, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        var method = request.List?.Query is null ? FilesHandler.Method : FilesHandler.QueryMethod;
        await foreach (var part in calls.StreamAsync(request.Peer.ToPeerId(), method, request, ended.Token))
            await responseStream.WriteAsync(part.GetValueOrThrow(), ended.Token);
    }

    private async Task<V1.HolderState> ReadStatusAsync(PeerId peer, V1.CheckHolderRequest request, ServerCallContext context)
    {
        var info = await remote.TrackerOf(peer).StatusAsync(request.Cid.ToCid(), 0, context.CancellationToken);
        return info.Status == V1.TrackerStatus.Pinned ? V1.HolderState.ReportsPinned : V1.HolderState.Incomplete;
    }
}
