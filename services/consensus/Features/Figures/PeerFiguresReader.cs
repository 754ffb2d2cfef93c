using Cluster.Consensus.Allocation;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Collects space and counts of all peers. Thread-safe.</summary>
public sealed class PeerFiguresReader(
    IConsensus consensus, KnownMembers knownMembers, MetricCache metrics, PlacementReader placement, ClusterOptions options,
    SlowPeers slowPeers, LocalPeer local, IPeerCalls calls, IIpfsConnector ipfs, IRemotePeers remote, PeerDescriber describer)
    : Census.IDetourSource
{
    private const int MaxListedAddresses = 3;
    private const int MaxTextLength = 500;

    private volatile Dictionary<PeerId, V1.RepoStatResponse> _lastSpace = [];

    /// <summary>Returns a peer with its last known name.</summary>
    public V1.NamedPeer GetName(PeerId peer) =>
        new() { Id = peer.ToByteString(), Name = Cut(peer == local.Id ? local.Name : metrics.PingOf(peer).PeerName) };

    /// <summary>Returns the figures of the peerset, of the known members and of allocated peers.</summary>
    public async Task<V1.PeerFigures[]> ReadAsync(CancellationToken cancellationToken)
    {
        var lastSeen = metrics.GetLastSeen();
        var live = placement.GetLivePeers();
        var all = await Task.WhenAll((await GetPeersAsync(cancellationToken)).Select(async peer =>
        {
            var figures = new V1.PeerFigures
            {
                Peer = GetName(peer),
                Presence = PeerPresence.Unreachable,
                Error = "it sends no pings",
                Local = peer == local.Id,
                LastSeen = lastSeen.TryGetValue(peer, out var time) ? time.ToMessage() : null,
                IpfsPeerId = Cut(metrics.PingOf(peer).IpfsId),
                Space = _lastSpace.GetValueOrDefault(peer),
            };
            foreach (var (name, value) in describer.Describe(peer).Tags.OrderBy(static tag => tag.Key, StringComparer.Ordinal))
                figures.Tags[Cut(name)] = Cut(value);
            if (live.Contains(peer) || calls.IsConnected(peer))
                await FillAsync(peer, figures, cancellationToken);
            return figures;
        }));
        _lastSpace = all.ToDictionary(figures => figures.Peer.Id.ToPeerId(), figures => figures.Space);
        return all;
    }

    /// <summary>Returns the same peers with the reason why each takes no copies, without asking them.</summary>
    public async Task<(V1.NamedPeer Peer, Contracts.Api.V1.PeerObstacle Obstacle)[]> DescribeAsync(CancellationToken cancellationToken) =>
        [.. (await GetPeersAsync(cancellationToken)).Order().Select(peer => (GetName(peer), describer.Describe(peer).Obstacle))];

    /// <inheritdoc/>
    public async Task<Census.Detour[]> ReadDetoursAsync(CancellationToken cancellationToken) =>
    [
        .. (await ReadAsync(cancellationToken)).SelectMany(
            static figures => figures.Counts?.Detours ?? [],
            static (figures, detour) => new Census.Detour(figures.Peer.Id.ToPeerId(), detour.Peer.ToPeerId(), detour.Relay.ToPeerId())),
    ];

    /// <summary>Returns some addresses of the cluster that the local peer was told to join, unless it has met another peer.</summary>
    public async Task<IEnumerable<string>> GetUnjoinedAddressesAsync(CancellationToken cancellationToken)
    {
        var known = await knownMembers.GetQuorumAsync(cancellationToken);
        var met = metrics.GetLastSeen().Keys.Concat(known.Members);
        return met.Any(peer => peer != local.Id) ? [] : options.JoinAddresses.Take(MaxListedAddresses);
    }

    // The texts of one peer must not make the response too large for all.
    /// <summary>A peer that is short of space cannot afford the hour after which a wait for another peer is reported anyway.</summary>
    private static void WarnOfSpaceUse(V1.QueueSizeResponse queue, V1.RepoStatResponse? space)
    {
        var size = long.CreateSaturating(space?.RepoSize ?? 0);
        var max = long.CreateSaturating(space?.StorageMax ?? 0);
        if (new Space.RepoSpace(size, max).IsShort)
        {
            var awaited = queue.Holds.Where(static use => use.AwaitedPeer.Length > 0 && Hosting.Stores.SpaceUseText.IsLasting(use));
            queue.PeersDelayingDeletion.Add(awaited.Select(static use => use.AwaitedPeer));
        }

        queue.Holds.Clear();
    }

    private static string Cut(string text) => text.Length > MaxTextLength ? text[..MaxTextLength] : text;

    private async Task<HashSet<PeerId>> GetPeersAsync(CancellationToken cancellationToken)
    {
        // In CRDT mode a dead peer drops out of the peerset, and stays a known member until a drain dismisses it.
        var members = await consensus.PeersAsync(cancellationToken);
        var known = await knownMembers.GetQuorumAsync(cancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();
        return [local.Id, .. members, .. known.Members, .. snapshot.GetAllocatedPeers()];
    }

    private async Task FillAsync(PeerId peer, V1.PeerFigures figures, CancellationToken cancellationToken)
    {
        var daemon = figures.Local ? ipfs : remote.DaemonOf(peer);
        var request = new V1.TrackerCountsRequest { WithGatewayAccess = true, WithTrust = true };
        var counting = slowPeers.CallAsync(peer, ended => RequestCountsAsync(peer, request, ended), cancellationToken);
        var measuring = slowPeers.WaitAsync(peer, async ended => await daemon.RepoStatAsync(ended), cancellationToken);
        var errors = await Task.WhenAll(
            CatchAsync(counting, counts => figures.Counts = counts, cancellationToken),
            CatchAsync(measuring, space => figures.Space = space, cancellationToken));
        var ping = metrics.PingOf(peer);
        var (presence, error) = PresenceRule.Apply(errors[0], errors[1], ping.IsDaemonDown || ping.HasNoDaemon);
        var hasTimedOut = presence == PeerPresence.Unreachable && (errors[0] ?? errors[1]) is { InnerException: TimeoutException };
        if (hasTimedOut && placement.GetLivePeers().Contains(peer) && !slowPeers.IsSilent(peer))
            presence = PeerPresence.Lagging;
        figures.Presence = presence;
        figures.Error = Cut(error);
        if (presence == PeerPresence.Present && figures.Space is { } space && space.StorageMax <= space.RepoSize)
            await AddStoreErrorAsync(peer, figures.Counts!, cancellationToken);
        if (figures.Counts?.Scrub is { } scrub)
        {
            scrub.Error = Cut(scrub.Error);
            scrub.Damage = string.Empty;
        }

        if (figures.Counts is { } counts)
        {
            WarnOfSpaceUse(counts.Queue, figures.Space);
            counts.CollectionObstacle = Cut(counts.CollectionObstacle);
            counts.ClockJump = Cut(counts.ClockJump);
            counts.IpfsReplacement = Cut(counts.IpfsReplacement);
        }
    }

    /// <summary>Asks a peer that offers no room for the reason. Without an answer it is reported as full.</summary>
    private Task<ClusterException?> AddStoreErrorAsync(PeerId peer, V1.TrackerCounts counts, CancellationToken cancellationToken) =>
        CatchAsync(
            slowPeers.WaitAsync(peer, ended => RequestCountsAsync(peer, new() { WithStoreError = true }, ended), cancellationToken),
            answer => counts.StoreError = Cut(answer.StoreError),
            cancellationToken);

    private async Task<V1.TrackerCounts> RequestCountsAsync(
        PeerId peer, V1.TrackerCountsRequest request, CancellationToken cancellationToken) =>
        (await calls.CallAsync(peer, TrackerCountsHandler.Method, request, cancellationToken)).GetValueOrThrow();

    private static async Task<ClusterException?> CatchAsync<T>(Task<T> call, Action<T> take, CancellationToken cancellationToken)
    {
        try
        {
            take(await call);
            return null;
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            return error is TimeoutException
                ? new ClusterException(ClusterErrorKind.Unavailable, error.Message, error)
                : Failures.ToClusterException(error);
        }
    }
}
