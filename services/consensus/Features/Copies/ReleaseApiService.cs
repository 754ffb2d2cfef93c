using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Grpc.Core;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>ReleaseService</c>.</summary>
public sealed class ReleaseApiService(
    IPeerCalls calls, IConsensus consensus, ClusterOptions options, IIpfsConnector ipfs, ConfirmationClient client, IpfsLinkWorker links,
    TimeProvider timeProvider) : V1.ReleaseService.ReleaseServiceBase
{
    /// <inheritdoc/>
    public override async Task<V1.CheckReleasesResponse> CheckReleases(V1.CheckReleasesRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        var reasons = await FindObstaclesAsync([.. request.Cids.Select(cid => cid.ToCid())], context.CancellationToken);
        var response = new V1.CheckReleasesResponse();
        foreach (var reason in reasons)
            response.Confirmations.Add(new V1.Confirmation { Confirmed = reason is null, Reason = reason ?? string.Empty });
        return response;
    }

    /// <summary>Returns for each CID the reason to keep the local copy; null if it may be released.</summary>
    public async Task<IReadOnlyList<string?>> FindObstaclesAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var daemon = await ipfs.IdAsync(cancellationToken);
        if (daemon.Error.Length > 0)
            return [.. cids.Select(_ => daemon.Error)];
        var pins = cids.Distinct().Select(consensus.State.Find).OfType<Pin>().ToDictionary(pin => pin.Cid);
        var local = calls.LocalPeer;
        var requests = pins.Values
            .SelectMany(pin => (pin.Allocations ?? []).Distinct(), (pin, peer) => (Pin: pin, Peer: peer))
            .Where(copy => copy.Peer != local)
            .GroupBy(copy => copy.Peer, copy => copy.Pin)
            .Select(async group => (group.Key, await RequestAsync(group.Key, [.. group], cancellationToken)));
        var responses = (await Task.WhenAll(requests)).ToDictionary();
        return
        [
            .. cids.Select(cid => ReleaseRule.FindObstacle(pins.GetValueOrDefault(cid), local, daemon.Id, peer => responses[peer][cid])),
        ];
    }

    private async Task<Dictionary<Cid, PeerConfirmation>> RequestAsync(PeerId peer, Pin[] pins, CancellationToken cancellationToken)
    {
        // A peer is not asked if even its good copies could not be relied on.
        var doubt = RelianceRule.FindDoubt(new CopyEvidence(CopyState.Good)
        {
            IsUntrusted = !new TrustPolicy(consensus, options).CountsCopiesOf(peer),
            IsLeaving = consensus.State.Jobs.IsClosed(peer, timeProvider),
        });
        if (doubt is not null)
            return pins.ToDictionary(pin => pin.Cid, _ => new PeerConfirmation(string.Empty, doubt));
        var confirmations = await client.RequestAsync(peer, pins, cancellationToken);
        if (confirmations.Any(confirmation => confirmation is { Obstacle: not null, IpfsId.Length: > 0 }))
            links.Enqueue(peer);
        return pins.Select(pin => pin.Cid).Zip(confirmations).ToDictionary();
    }
}
