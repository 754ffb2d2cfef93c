using Cluster.Consensus.PeerCalls;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Starts a scrub in the local tracker, or returns its progress. Thread-safe.</summary>
public sealed class ScrubHandler(V1.ScrubService.ScrubServiceClient tracker)
{
    private const string NotTrusted = "it does not trust the contacted peer";

    public static PeerMethod<V1.ScrubRequest, V1.ScrubResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/scrub/1.0.0",
        Request = FrameCodec.Of(V1.ScrubRequest.Parser),
        Response = FrameCodec.Of(V1.ScrubResponse.Parser),
        MaxStreamsPerPeer = 4,

        // The request for the proof of an upload names all its pieces.
        MaxRequestBytes = 256 << 10,
        Refusal = new(NotTrusted, static _ => new() { Error = NotTrusted }, static response => response.Error == NotTrusted),
    };

    public async Task<V1.ScrubResponse> HandleAsync(PeerId caller, V1.ScrubRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await tracker.ScrubAsync(request, cancellationToken: cancellationToken);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            return new V1.ScrubResponse { Error = error.Status.Detail };
        }
    }
}
