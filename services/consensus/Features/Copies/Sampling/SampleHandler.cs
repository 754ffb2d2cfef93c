using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Samples the copies of one follower for another follower that is about to release its own. Thread-safe.</summary>
public sealed class SampleHandler(IConsensus consensus, FollowerSampler sampler)
{
    public static PeerMethod<V1.SampleCopiesRequest, V1.SampleCopiesResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/samples/1.0.0",
        Request = FrameCodec.Of(V1.SampleCopiesRequest.Parser),
        Response = FrameCodec.Of(V1.SampleCopiesResponse.Parser),
        MaxRequestBytes = 4 << 20,
        MaxStreamsPerPeer = 4,
        Access = PeerAccess.Holders,
    };

    public async Task<V1.SampleCopiesResponse> HandleAsync(
        PeerId caller, V1.SampleCopiesRequest request, CancellationToken cancellationToken)
    {
        CopyLimits.ThrowIfTooMany(request.Copies.Count);
        var follower = request.Follower.ToPeerId();
        List<Pin> pins = [.. request.Copies.Select(copy => FindAllocated(follower, copy)).OfType<Pin>()];
        var proven = pins.Count > 0 && sampler.Covers(follower) ? await sampler.ListProvenAsync(follower, pins, cancellationToken) : pins;
        return new() { ProvenCids = { (proven ?? []).Select(static pin => pin.Cid.ToByteString()) } };
    }

    /// <summary>A sample follows the local record, so a direct one proves nothing to a caller that needs all blocks.</summary>
    private Pin? FindAllocated(PeerId follower, V1.ConfirmCopiesRequest.Types.Copy copy) =>
        consensus.State.Find(copy.Cid.ToCid()) is { } pin && !pin.IsRemoteFor(follower) && (copy.Direct || pin.MaxDepth != 0) ? pin : null;
}
