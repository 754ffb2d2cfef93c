using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Returns the counts of the local tracker to a peer that collects the figures of the cluster. Thread-safe.</summary>
public sealed class TrackerCountsHandler(
    V1.Tracker.TrackerClient tracker,
    V1.ScrubService.ScrubServiceClient scrubs,
    V1.HealingService.HealingServiceClient healing,
    V1.Connector.ConnectorClient connector,
    PeerNotices notices,
    INetworkView network,
    ClusterOptions options,
    PinStore state,
    TimeProvider timeProvider,
    ContentAccess? contentAccess = null)
{
    /// <summary>A call waits for a connector that is restarting, which must not cost the counts.</summary>
    private static readonly TimeSpan NoteTimeout = TimeSpan.FromMilliseconds(300);

    public static PeerMethod<V1.TrackerCountsRequest, V1.TrackerCounts> Method { get; } = new()
    {
        Protocol = "/cluster-micro/counts/1.0.0",
        Request = FrameCodec.Of(V1.TrackerCountsRequest.Parser),
        Response = FrameCodec.Of(V1.TrackerCounts.Parser),
        MaxStreamsPerPeer = 16,
        Refusal = new(
            "it does not trust the contacted peer", static _ => new(), static counts => counts.Queue is null || counts.Scrub is null),
    };

    public async Task<V1.TrackerCounts> HandleAsync(PeerId caller, V1.TrackerCountsRequest request, CancellationToken cancellationToken)
    {
        var queue = await tracker.QueueSizeAsync(new V1.Empty(), cancellationToken: cancellationToken);
        var obstacle = queue.Holds.FirstOrDefault(static use => use.NeedsOperator && SpaceUseText.StopsCollections(use));
        var healingNote = TryReadAsync(options => healing.DescribeHealingAsync(new(), options), cancellationToken);
        var awaited = TryReadAsync(options => connector.ListAwaitedUploadsAsync(new(), options), cancellationToken);
        await Task.WhenAll(healingNote, awaited);
        var counts = new V1.TrackerCounts
        {
            Queue = queue,
            Scrub = await scrubs.ScrubAsync(new V1.ScrubRequest(), cancellationToken: cancellationToken),
            CollectionObstacle = obstacle is null ? "" : SpaceUseText.Advise(obstacle),
            ClockJump = Format(notices.ClockJump),
            IpfsReplacement = Format(notices.IpfsReplacement),
            HealingNote = (await healingNote)?.Note ?? "",
            AwaitedUploads = await awaited is { Count: > 0 } uploads ? uploads : null,
            Detours = { network.Detours.Take(DetourNotes.MaxPerPeer).Select(ToMessage) },
            GatewayAccess = request.WithGatewayAccess ? (int)GetGatewayAccess() : 0,
            StoreError = request.WithStoreError
                ? (await connector.RepoStatAsync(new V1.Empty(), cancellationToken: cancellationToken)).StoreError
                : "",
        };
        if (request.WithTrust)
            counts.TrustsAllPeers = options.TrustsAllPeers;
        return counts;
    }

    private static V1.Detour ToMessage((PeerId Peer, PeerId Relay) detour) =>
        new() { Peer = detour.Peer.ToByteString(), Relay = detour.Relay.ToByteString() };

    private static string Format(V1.Finding? finding) => finding is { IsNote: false } ? $"{finding.Description} {finding.Cure}" : "";

    /// <summary>Returns the access that is in effect. A network that is not known yet must cause no warning about other peers.</summary>
    private Contracts.Api.V1.GatewayAccess GetGatewayAccess() =>
        state.Access.Current.IsClosed && contentAccess?.IsKnownToFollowKeys() == true
            ? Contracts.Api.V1.GatewayAccess.Keys
            : options.GatewayAccess;

    private async Task<T?> TryReadAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken)
        where T : class
    {
        using var deadline = new Deadline(NoteTimeout, timeProvider, cancellationToken);
        try
        {
            return await call(new(cancellationToken: deadline.Token));
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // A connector that does not respond is reported as an IPFS daemon that is down.
            return null;
        }
    }
}
