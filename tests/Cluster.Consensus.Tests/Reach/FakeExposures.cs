using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Reach;

/// <summary>Peers that report on their IPFS daemons. A peer without a report lacks the protocol.</summary>
internal sealed class FakeExposures : FakePeerCalls
{
    public Dictionary<PeerId, V1.Exposure> Reports { get; } = [];

    /// <summary>The IPFS daemons whose announcements are in the DHT. As in Kubo, a search also finds the searcher itself.</summary>
    public List<string> Announced { get; } = [];

    public bool IsTruncated { get; set; }

    public List<PeerId> Searchers { get; } = [];

    public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
    {
        if (!Reports.TryGetValue(peer, out var report))
            return Task.FromResult(new PeerResult<TResponse>(new PeerError(PeerFailure.Unsupported, "protocols not supported")));
        var response = new V1.ReadExposureResponse { Exposure = report };
        if (request is V1.ReadExposureRequest { SearchCid.IsEmpty: false })
        {
            Searchers.Add(peer);
            response = new() { Search = new() { Providers = { report.IpfsId, Announced }, IsTruncated = IsTruncated } };
        }

        return Task.FromResult(new PeerResult<TResponse>((TResponse)(object)response));
    }
}
