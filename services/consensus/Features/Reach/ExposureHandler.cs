using Cluster.Consensus.PeerCalls;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Reach;

/// <summary>Tells another peer how the public network sees the local IPFS daemon, or lets that search for a CID. Thread-safe.</summary>
internal sealed class ExposureHandler(V1.ExposureService.ExposureServiceClient connector)
{
    private const string NotTrusted = "it does not trust the contacted peer";

    public static PeerMethod<V1.ReadExposureRequest, V1.ReadExposureResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/exposure/1.0.0",
        Request = FrameCodec.Of(V1.ReadExposureRequest.Parser),
        Response = FrameCodec.Of(V1.ReadExposureResponse.Parser),
        MaxResponseBytes = 256 << 10,
        MaxStreamsPerPeer = 8,
        Refusal = new(NotTrusted, static _ => new() { Error = NotTrusted }, static response => response.Error == NotTrusted),
    };

    public async Task<V1.ReadExposureResponse> HandleAsync(
        PeerId caller, V1.ReadExposureRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await connector.ReadExposureAsync(request, cancellationToken: cancellationToken);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            return new() { Error = error.Status.Detail };
        }
    }
}
