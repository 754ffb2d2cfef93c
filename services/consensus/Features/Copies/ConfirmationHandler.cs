using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Has the local tracker confirm its copies for a peer that is about to release or move its own. Thread-safe.</summary>
public sealed class ConfirmationHandler(
    V1.CopyService.CopyServiceClient tracker, IConsensus consensus, IpfsLinkWorker links, TimeProvider timeProvider)
{
    private const string NotTrusted = "it does not trust this peer";

    public static PeerMethod<V1.ConfirmCopiesRequest, V1.ConfirmCopiesResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/copies/1.0.0",
        Request = FrameCodec.Of(V1.ConfirmCopiesRequest.Parser),
        Response = FrameCodec.Of(V1.ConfirmCopiesResponse.Parser),
        MaxRequestBytes = 4 << 20,
        MaxStreamsPerPeer = 4,
        Access = PeerAccess.Holders,
        Refusal = new(
            NotTrusted,
            static request => Reject(request, NotTrusted),
            static response => response.Confirmations is [{ Reason: NotTrusted }, ..]),
    };

    public async Task<V1.ConfirmCopiesResponse> HandleAsync(
        PeerId caller, V1.ConfirmCopiesRequest request, CancellationToken cancellationToken)
    {
        // A peer that is behind could confirm a copy which a change that the caller knows has already made spare.
        request.Sequence = 0;
        if (!request.Position.IsEmpty)
        {
            if (!await consensus.TryReachAsync(caller, request.Position.Memory, timeProvider, cancellationToken))
                return Reject(request, "its pinset is behind");
            using var snapshot = consensus.State.CreateSnapshot();
            request.Sequence = snapshot.Totals.Sequence;
        }

        try
        {
            var response = await tracker.ConfirmCopiesAsync(request, cancellationToken: cancellationToken);

            // The caller holds what is still missing here.
            if (!request.Probe && response.Confirmations.Any(confirmation => !confirmation.Confirmed))
                links.Enqueue(caller);
            return response;
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            return Reject(request, error.Status.Detail);
        }
    }

    private static V1.ConfirmCopiesResponse Reject(V1.ConfirmCopiesRequest request, string reason) =>
        new() { Confirmations = { request.Copies.Take(CopyLimits.MaxCids).Select(_ => new V1.Confirmation { Reason = reason }) } };
}
