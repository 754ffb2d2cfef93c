using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Asks a peer for the uploads whose senders have not reported, and answers other peers in turn. Thread-safe.</summary>
public sealed class UnreportedUploads(
    IPeerCalls calls, V1.Connector.ConnectorClient connector, V1.OpenUploadService.OpenUploadServiceClient gateway, InboundUploads inbound,
    OrphanedPins orphans, IConsensus consensus, ClusterOptions options, TimeProvider timeProvider) : IUnreportedUploads
{
    private static readonly TimeSpan GatewayTimeout = TimeSpan.FromSeconds(2);

    public static PeerMethod<V1.Empty, V1.BeginCheckResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/unreported-uploads/1.0.0",
        Request = FrameCodec.Of(V1.Empty.Parser),
        Response = FrameCodec.Of(V1.BeginCheckResponse.Parser),
        MaxStreamsPerPeer = 4,
        Timeout = TimeSpan.FromSeconds(5),
    };

    /// <inheritdoc/>
    public async Task<V1.BeginCheckResponse.Types.Upload[]?> FindAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var result = await calls.CallAsync(peer, Method, new(), cancellationToken);
        if (!result.Succeeded)
            return result.Error.Kind is PeerFailure.Busy or PeerFailure.TimedOut ? null : [];
        if (await orphans.FindAsync(peer, result.Value.FollowerPosition, cancellationToken) is not { } lost)
            return null;
        return [.. result.Value.Unsettled, .. lost.Select(ToLostUpload)];

        static V1.BeginCheckResponse.Types.Upload ToLostUpload(V1.PinInfo pin) => new() { Cid = pin.Cid, IsLost = true };
    }

    /// <summary>Returns the <see cref="OrphanedPins"/> of a follower that answers; null if it has failed to list them.</summary>
    public async Task<List<V1.PinInfo>?> FindOrphanedAsync(PeerId follower, CancellationToken cancellationToken) =>
        (await calls.CallAsync(follower, Method, new(), cancellationToken)).Value is { } response
            ? await orphans.FindAsync(follower, response.FollowerPosition, cancellationToken)
            : [];

    /// <inheritdoc/>
    public async Task<bool> HasOpenAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var result = await calls.CallAsync(peer, Method, new(), cancellationToken);
        return result.Succeeded ? result.Value.OpenUploads : result.Error.Kind is PeerFailure.Busy or PeerFailure.TimedOut;
    }

    public async Task<V1.BeginCheckResponse> HandleAsync(PeerId caller, V1.Empty request, CancellationToken cancellationToken)
    {
        // An upload passes through these places in this order, so one that moves on meanwhile is found in the next.
        var isOpen = await IsPassingOnAsync(cancellationToken) || inbound.HasOpen;
        try
        {
            var check = await connector.BeginCheckAsync(new(), cancellationToken: cancellationToken);
            return new() { Unsettled = { check.Unsettled }, OpenUploads = isOpen || check.OpenUploads, FollowerPosition = GetPosition() };
        }
        catch (RpcException) when (!cancellationToken.IsCancellationRequested)
        {
            // The census reports a peer without a connector as one whose IPFS daemon is down.
            return new() { OpenUploads = isOpen, FollowerPosition = GetPosition() };
        }

        ByteString GetPosition() => options.FollowerMode ? ByteString.CopyFrom(consensus.GetPosition()) : ByteString.Empty;
    }

    /// <summary>
    /// Returns whether a client began an upload through this peer before its drain, and is still sending. Later ones do not count, because
    /// clients that go on using this peer would keep the drain from ever ending.
    /// </summary>
    private async Task<bool> IsPassingOnAsync(CancellationToken cancellationToken)
    {
        if (inbound.FindDrain() is not { } drain)
            return false;
        try
        {
            var now = timeProvider.GetUtcNow();
            var deadline = (now + GatewayTimeout).UtcDateTime;
            var open = await gateway.ListOpenUploadsAsync(new(), deadline: deadline, cancellationToken: cancellationToken);
            return open.HasOldestRequestMillis && TimeSpan.FromMilliseconds(open.OldestRequestMillis) >= now - drain.Since;
        }
        catch (RpcException) when (!cancellationToken.IsCancellationRequested)
        {
            // A gateway service that is not running has no uploads.
            return false;
        }
    }
}
