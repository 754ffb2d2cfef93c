using Cluster.Consensus.PeerCalls;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Tells another peer how strong the local peer's claim to coordinate moves is. Thread-safe.</summary>
public sealed class RankHandler(MoveCoordinator coordinator, Readiness readiness)
{
    /// <summary>The request is empty, and the first byte of the response is the <see cref="MoveCoordinator.GetRank"/>.</summary>
    public static PeerMethod<byte[], byte[]> Method { get; } = new()
    {
        Protocol = "/cluster-micro/coordinator/1.0.0",
        Request = FrameCodec.Bytes,
        Response = FrameCodec.Bytes,
        MaxRequestBytes = 256,
        MaxResponseBytes = 256,
        Timeout = TimeSpan.FromSeconds(3),
        MaxStreamsPerPeer = 4,

        // The rank for an untrusted caller is a veto, unless this peer cannot act itself.
        Access = PeerAccess.Anyone,
    };

    public Task<byte[]> HandleAsync(PeerId caller, byte[] request, CancellationToken cancellationToken) =>
        Task.FromResult<byte[]>([readiness.IsStopping ? (byte)0 : coordinator.GetRank(caller)]);
}
