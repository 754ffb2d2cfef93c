using Cluster.Consensus.PeerCalls;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Passes on an operator's permission to collect garbage beside blocks that predate a peer's records. Thread-safe.</summary>
public sealed partial class CollectionPermission(
    IPeerCalls calls, V1.SpaceService.SpaceServiceClient tracker, TimeProvider timeProvider, ILogger logger)
{
    private const string NotTrusted = "it does not trust the contacted peer";
    private const int MaxErrorLength = 500;

    private static readonly TimeSpan OriginTimeout = TimeSpan.FromSeconds(10);

    public static PeerMethod<V1.AllowCollectionsRequest, V1.AllowCollectionsResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/allow-gc/1.0.0",
        Request = FrameCodec.Of(V1.AllowCollectionsRequest.Parser),
        Response = FrameCodec.Of(V1.AllowCollectionsResponse.Parser),
        MaxStreamsPerPeer = 2,
        Timeout = TimeSpan.FromSeconds(50),
        Refusal = new(NotTrusted, static _ => new() { Error = NotTrusted }, static response => response.Error == NotTrusted),
    };

    /// <exception cref="ClusterException">The peer cannot be reached, or refuses.</exception>
    public async Task<AllowCollectionResponse> GiveAsync(PeerId peer, bool force, CancellationToken cancellationToken)
    {
        var result = await calls.CallAsync(peer, Method, new() { Force = force }, cancellationToken);
        var response = result.GetValueOrThrow();
        return response.Error is { Length: > 0 } error
            ? throw new ClusterException(ClusterErrorKind.FailedPrecondition, error[..Math.Min(error.Length, MaxErrorLength)])
            : new() { Offering = response.Offering };
    }

    public async Task<V1.AllowCollectionsResponse> HandleAsync(
        PeerId caller, V1.AllowCollectionsRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await tracker.AllowCollectionsAsync(request, cancellationToken: cancellationToken);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            return new() { Error = error.Status.Detail };
        }
    }

    /// <summary>Lets the tracker see a new store before the first client writes to it. Otherwise it would need the permission.</summary>
    public async Task RecordOriginAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(OriginTimeout, timeProvider, cancellationToken);
        try
        {
            await tracker.RecordOriginAsync(new(), cancellationToken: deadline.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            OriginUnknown(logger, error.Message);
        }
    }

    [LoggerMessage(2644, LogLevel.Debug, "the tracker has not inspected the IPFS daemon's store yet: {Reason}")]
    private static partial void OriginUnknown(ILogger logger, string reason);
}
