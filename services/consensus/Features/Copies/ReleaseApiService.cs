using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>ReleaseService</c>.</summary>
public sealed class ReleaseApiService(
    IPeerCalls calls, IConsensus consensus, ClusterOptions options, IIpfsConnector ipfs, ConfirmationClient client, IpfsLinkWorker links,
    TrustedRecords trusted, IAwaitedReturns returns, TimeProvider timeProvider) : V1.ReleaseService.ReleaseServiceBase
{
    private const string Returning = "this peer may get the pin back, because no other holder is known to be in its region";

    /// <inheritdoc/>
    public override async Task<V1.CheckReleasesResponse> CheckReleases(V1.CheckReleasesRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        Cid[] cids = [.. request.Cids.Select(static cid => cid.ToCid())];
        var reasons = await FindObstaclesAsync(cids, context.CancellationToken);
        var orphaned = await CheckByTrustedRecordsAsync([.. cids.Where((_, i) => reasons[i] is not null)], context.CancellationToken);
        return new() { Confirmations = { cids.Select((cid, i) => orphaned.GetValueOrDefault(cid) ?? ToConfirmation(reasons[i])) } };
    }

    /// <inheritdoc/>
    public override async Task<V1.FindOrphanedUpdatesResponse> FindOrphanedUpdates(
        V1.FindOrphanedUpdatesRequest request, ServerCallContext context)
    {
        var updates = FindPins(request.Cids.Select(static cid => cid.ToCid()));
        Cid[] cids = [.. updates.SelectMany(ListWithBases).Distinct()];
        CopyLimits.ThrowIfTooMany(cids.Length);
        if (await trusted.ReadIfOrphanedAsync(cids, context.CancellationToken) is not { Records: var records })
            return new();

        // If the trusted peers still list a base, they have lost its unpin too, and the copy here may be its last one.
        var orphaned = updates.Where(update => ListWithBases(update).All(cid => records[cid].Listed is null));
        return new() { Updates = { orphaned.Select(update => records[update.Cid]) } };

        static IEnumerable<Cid> ListWithBases(Pin pin) =>
            new Cid?[] { pin.Cid, pin.Options.PinUpdate, pin.Ancestry?.Parent }.OfType<Cid>().Where(static cid => cid.IsDefined);
    }

    /// <summary>Returns for each CID the reason to keep the local copy; null if it may be released.</summary>
    public Task<IReadOnlyList<string?>> FindObstaclesAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken) =>
        FindObstaclesAsync(cids, FindPins, position: null, cancellationToken);

    private static V1.Confirmation ToConfirmation(string? obstacle) => new() { Confirmed = obstacle is null, Reason = obstacle ?? "" };

    private static Pin WithHolders(Pin pin, V1.TrustedRecord.Types.Holders holders) => pin with
    {
        Allocations = [.. holders.Allocations.Select(static peer => peer.ToPeerId())],
        LeavingPeers = [.. holders.LeavingPeers.Select(static peer => peer.ToPeerId())],
        Options = pin.Options with { Replication = new(holders.ReplicationMin, holders.ReplicationMax) },
    };

    private Pin[] FindPins(IEnumerable<Cid> cids) => [.. cids.Distinct().Select(consensus.State.Find).OfType<Pin>()];

    /// <summary>Checks the copies of a follower with orphaned changes once more. Returns nothing on any other peer.</summary>
    private async Task<Dictionary<Cid, V1.Confirmation>> CheckByTrustedRecordsAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        var pins = FindPins(cids);
        if (await trusted.ReadIfOrphanedAsync([.. pins.Select(static pin => pin.Cid)], cancellationToken) is not var (position, records))
            return [];
        var listed = pins.Where(pin => records[pin.Cid].Listed is not null).Select(pin => WithHolders(pin, records[pin.Cid].Listed));
        var reasons = await FindObstaclesAsync([.. pins.Select(static pin => pin.Cid)], _ => [.. listed], position, cancellationToken);
        return pins.Select((pin, i) => (pin.Cid, Judge(records[pin.Cid], reasons[i]))).ToDictionary();

        static V1.Confirmation Judge(V1.TrustedRecord record, string? obstacle) => record.StateCase switch
        {
            V1.TrustedRecord.StateOneofCase.Listed => ToConfirmation(obstacle),
            V1.TrustedRecord.StateOneofCase.RemovedSeconds =>
                new() { Reason = "the pin was removed, but a grace or an update keeps it", RemovedSeconds = record.RemovedSeconds },
            _ => ToConfirmation("the trusted peers have lost the pin; pin the CID again, and then unpin it if you do not need it"),
        };
    }

    /// <param name="cids">The copies.</param>
    /// <param name="findPins">Returns their records.</param>
    /// <param name="position">The changes that the holders must merge first; null for all that this peer has.</param>
    /// <param name="cancellationToken">Stops the calls.</param>
    private async Task<IReadOnlyList<string?>> FindObstaclesAsync(
        IReadOnlyList<Cid> cids, Func<IEnumerable<Cid>, Pin[]> findPins, ByteString? position, CancellationToken cancellationToken)
    {
        var daemon = await ipfs.IdAsync(cancellationToken);
        if (daemon.Error.Length > 0)
            return [.. cids.Select(_ => daemon.Error)];
        var pins = findPins(cids).ToDictionary(pin => pin.Cid);
        position ??= ByteString.CopyFrom(consensus.GetPosition());
        var local = calls.LocalPeer;
        var returning = returns.Filter(pins.Values).Select(static pin => pin.Cid).ToHashSet();
        var requests = pins.Values.Where(pin => !returning.Contains(pin.Cid))
            .SelectMany(pin => (pin.Allocations ?? []).Distinct(), (pin, peer) => (Pin: pin, Peer: peer))
            .Where(copy => copy.Peer != local)
            .GroupBy(copy => copy.Peer, copy => copy.Pin)
            .Select(async group => (group.Key, await RequestAsync(group.Key, [.. group], position, cancellationToken)));
        var responses = (await Task.WhenAll(requests)).ToDictionary();
        return [.. cids.Select(cid => returning.Contains(cid) ? Returning : FindObstacle(cid))];

        string? FindObstacle(Cid cid) =>
            ReleaseRule.FindObstacle(pins.GetValueOrDefault(cid), local, daemon.Id, peer => responses[peer][cid]);
    }

    private async Task<Dictionary<Cid, PeerConfirmation>> RequestAsync(
        PeerId peer, Pin[] pins, ByteString position, CancellationToken cancellationToken)
    {
        // A peer is not asked if even its good copies could not be relied on.
        var doubt = RelianceRule.FindDoubt(new CopyEvidence(CopyState.Good)
        {
            IsUntrusted = !new TrustPolicy(consensus, options).CountsCopiesOf(peer),
            IsLeaving = consensus.State.Jobs.IsClosed(peer, timeProvider),
        });
        if (doubt is not null)
            return pins.ToDictionary(pin => pin.Cid, _ => new PeerConfirmation(string.Empty, doubt));
        var confirmations = await client.RequestAsync(peer, pins, position, cancellationToken);
        if (confirmations.Any(confirmation => confirmation is { Obstacle: not null, IpfsId.Length: > 0 }))
            links.Enqueue(peer);
        return pins.Select(pin => pin.Cid).Zip(confirmations).ToDictionary();
    }
}
