using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Grpc.Core;
using Ipld;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Serving;

/// <summary>
/// Tells whether the local copy of a pin is whole. An IPFS daemon with half a copy reports files as absent and ends a CAR early as if it
/// were complete, so no peer reads from it before this check. Thread-safe.
/// </summary>
internal sealed class HoldsHandler(
    PeerId localPeer,
    IConsensus consensus,
    V1.CopyService.CopyServiceClient tracker,
    V1.Connector.ConnectorClient connector,
    V1.StoredBlockService.StoredBlockServiceClient blocks)
{
    private const string NotTrusted = "it does not trust this peer";

    public static PeerMethod<V1.CheckHolderRequest, V1.CheckHolderResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/holds/1.0.0",
        Request = FrameCodec.Of(V1.CheckHolderRequest.Parser),
        Response = FrameCodec.Of(V1.CheckHolderResponse.Parser),
        MaxResponseBytes = 64 << 10,

        // A read waits for this call, so a watch must end it when the holder is silent.
        Class = TrafficClass.Waiting,
        MaxStreamsPerPeer = 16,
        Refusal = new(NotTrusted, static _ => CreateUnavailable(NotTrusted), static response => response.Error == NotTrusted),
    };

    public static V1.CheckHolderResponse CreateUnavailable(string error) => new() { State = V1.HolderState.Unavailable, Error = error };

    public async Task<V1.CheckHolderResponse> HandleAsync(PeerId caller, V1.CheckHolderRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var response = new V1.CheckHolderResponse { State = await CheckAsync(request.Cid.ToCid(), cancellationToken) };
            if (request.DescribeStore && response.State == V1.HolderState.Whole)
            {
                V1.DescribeStoreRequest wanted = request.WantsCar ? new() { ExportRoot = request.Cid } : new();
                response.Store = await blocks.DescribeStoreAsync(wanted, cancellationToken: cancellationToken);
            }

            return response;
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            return CreateUnavailable(error.Status.Detail);
        }
    }

    private async Task<V1.HolderState> CheckAsync(Cid cid, CancellationToken cancellationToken)
    {
        var copy = await tracker.GetLocalCopyAsync(new() { Cid = cid.ToByteString() }, cancellationToken: cancellationToken);
        if (copy.Damaged)
            return V1.HolderState.Damaged;
        var isRecursiveHolder = consensus.State.Find(cid) is { MaxDepth: not 0 } pin && !pin.IsRemoteFor(localPeer);
        if (copy.Pinned && isRecursiveHolder)
            return V1.HolderState.Whole;

        // An upload pins its root before the tracker hears of it, and a retained copy may be that of an earlier direct pin.
        var request = new V1.PinStatusRequest { Cid = cid.ToByteString(), MaxDepth = cid.Codec == Multicodec.Raw ? 0 : -1 };
        var status = await connector.PinStatusAsync(request, cancellationToken: cancellationToken);
        return status.Pin is V1.DaemonPin.Recursive or V1.DaemonPin.Direct ? V1.HolderState.Whole : V1.HolderState.Incomplete;
    }
}
