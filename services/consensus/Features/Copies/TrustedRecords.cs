using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The records of some CIDs on the trusted peers, and the position of the pinset that has them.</summary>
public sealed record TrustedView(ByteString Position, IReadOnlyDictionary<Cid, V1.TrustedRecord> Records);

/// <summary>Lets a follower with orphaned changes go by the pinset of the trusted peers when it frees space. Thread-safe.</summary>
/// <remarks>
/// A trusted peer can lose its disk just after it has sent a change to a follower alone. No peer accepts changes from a follower, so that
/// change is orphaned. No holder can ever reach the follower's position, and no unpin removes a record that the change has written.
/// </remarks>
public sealed class TrustedRecords(IPeerCalls calls, IConsensus consensus, ClusterOptions options, Random random)
{
    public static PeerMethod<V1.TrustedRecordsRequest, V1.TrustedRecordsResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/trusted-records/1.0.0",
        Request = FrameCodec.Of(V1.TrustedRecordsRequest.Parser),
        Response = FrameCodec.Of(V1.TrustedRecordsResponse.Parser),
        MaxRequestBytes = 1 << 20,
        MaxStreamsPerPeer = 2,
        Access = PeerAccess.Anyone,
    };

    /// <summary>Returns null unless a trusted peer has just found that this one has orphaned changes. At most 256 distinct CIDs.</summary>
    public async Task<TrustedView?> ReadIfOrphanedAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        if (!options.FollowerMode || cids.Count == 0)
            return null;
        var members = await consensus.PeersAsync(cancellationToken);
        PeerId[] trusted = [.. members.Where(peer => peer != calls.LocalPeer && consensus.IsTrusted(peer))];
        if (trusted.Length == 0)
            return null;

        // The copy stays if this peer cannot tell, and the next check asks another.
        var request = new V1.TrustedRecordsRequest
        {
            Position = ByteString.CopyFrom(consensus.GetPosition()),
            Cids = { cids.Select(static cid => cid.ToByteString()) },
        };
        var result = await calls.CallAsync(trusted[random.Next(trusted.Length)], Method, request, cancellationToken);
        return result.Value is { Position.IsEmpty: false } response && response.Records.Count == cids.Count
            ? new(response.Position, cids.Zip(response.Records).ToDictionary())
            : null;
    }
}
