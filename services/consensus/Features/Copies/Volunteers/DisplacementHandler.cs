using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Confirms the local copies of pins on all peers for a volunteer that wants to give its own up. Any peer may ask, so an untrusted one
/// waits for its turn. Thread-safe.
/// </summary>
/// <remarks>
/// The volunteer's position is not merged first, as it is for a release. A follower can stay ahead for good, and whatever later takes
/// such a pin off this peer has to pass the deletion rule here.
/// </remarks>
public sealed class DisplacementHandler(V1.CopyService.CopyServiceClient tracker, IConsensus consensus, TimeProvider timeProvider)
{
    private readonly ConfirmationPacer _pacer = new();

    public static PeerMethod<V1.ConfirmDisplacedRequest, V1.ConfirmDisplacedResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/share-copies/1.0.0",
        Request = FrameCodec.Of(V1.ConfirmDisplacedRequest.Parser),
        Response = FrameCodec.Of(V1.ConfirmDisplacedResponse.Parser),
        Timeout = TimeSpan.FromSeconds(12),
        MaxStreamsPerPeer = 2,
        Access = PeerAccess.Anyone,
    };

    public async Task<V1.ConfirmDisplacedResponse> HandleAsync(
        PeerId caller, V1.ConfirmDisplacedRequest request, CancellationToken cancellationToken)
    {
        if (request.Cids.Count > CopyLimits.MaxCids)
            return Reject(request, $"a request may name at most {CopyLimits.MaxCids} CIDs");
        var turn = consensus.IsTrusted(caller) ? TimeSpan.Zero : _pacer.Reserve(caller, request.Cids.Count, timeProvider.GetElapsedTime(0));
        if (turn is not { } delay)
            return Reject(request, "it is busy with the requests of volunteers");
        await Task.Delay(delay, timeProvider, cancellationToken);

        var response = Reject(request, "its pinset does not have the CID on all peers");
        var listed = request.Cids.Index().Where(each => IsOnAllPeers(each.Item)).ToList();
        if (listed.Count == 0)
            return response;
        var asked = new V1.ConfirmCopiesRequest { ForVolunteer = true };
        asked.Copies.Add(listed.Select(static each => new V1.ConfirmCopiesRequest.Types.Copy { Cid = each.Item }));
        try
        {
            var confirmed = await tracker.ConfirmCopiesAsync(asked, cancellationToken: cancellationToken);
            foreach (var ((index, _), confirmation) in listed.Zip(confirmed.Confirmations))
                response.Confirmations[index] = confirmation;
            return response;
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            return Reject(request, error.Status.Detail);
        }
    }

    private static V1.ConfirmDisplacedResponse Reject(V1.ConfirmDisplacedRequest request, string reason) =>
        new() { Confirmations = { request.Cids.Take(CopyLimits.MaxCids).Select(_ => new V1.Confirmation { Reason = reason }) } };

    private bool IsOnAllPeers(ByteString bytes) =>
        Cid.TryFromBytes(bytes.Span, out var cid, out _) && consensus.State.Find(cid) is { IsOnAllPeers: true };
}
