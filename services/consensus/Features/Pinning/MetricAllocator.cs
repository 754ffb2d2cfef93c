using Cluster.Consensus.Allocation;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;
using Microsoft.Extensions.Logging;
using PeerObstacle = Cluster.Contracts.Api.V1.PeerObstacle;

namespace Cluster.Consensus.Pinning;

/// <summary>Allocates from the cached metrics, without requests.</summary>
public sealed class MetricAllocator(
    MetricCache metrics, IConsensus consensus, ClusterOptions settings, TimeProvider clock, Random random, ILogger logger) : IPinAllocator
{
    // The sorted metrics are reused for many pins; new metrics arrive every few seconds at most.
    private readonly Lock _lock = new();
    private readonly SpaceReservations _reservations = new(clock);
    private readonly TagLookup _tags = metrics.GetTrustedTags(consensus.IsTrusted);
    private long _meanSize;
    private PeerMetrics? _sorted;
    private (long Version, long Second) _sortedAt;

    /// <inheritdoc cref="AllocationRequest.IsClosed"/>
    public Func<PeerId, bool>? IsClosed { get; init; }

    /// <summary>Returns whether a peer is a follower that has failed a sample of its copies.</summary>
    public Func<PeerId, bool> HasFailedSample { get; init; } = static _ => false;

    private PeerDescriber Peers => new(metrics, consensus, settings, clock, HasFailedSample);

    /// <inheritdoc/>
    public IReadOnlyList<PeerId> Allocate(Pin pin, Pin? existing, IReadOnlyCollection<PeerId> excluded, long size = 0)
    {
        if (pin.IsOnAllPeers)
            return [];
        var request = CreateRequest(pin, existing, excluded);
        try
        {
            return Allocate(request, existing, size);
        }
        catch (AllocationException e) when (e.Cause == Contracts.ErrorCause.PlacementRule)
        {
            throw request.Rule.RejectShortage(request.Replication.Minimum, e.Found, Peers);
        }
        catch (AllocationException e)
        {
            var peers = Peers.DescribeAll().Where(static peer => peer.Obstacle != PeerObstacle.Offline).ToList();
            ClusterLog.NotEnoughCandidates(logger, pin.Cid.IsDefined ? pin.Cid.ToString() : "b", e.Message + Describe(peers, request));
            throw CreateShortage(e, request.Replication.Minimum, [.. peers.Where(peer => !request.Current.Contains(peer.Id))]);
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<PeerId>? TryAllocate(Pin pin, Pin? existing)
    {
        try
        {
            return pin.IsOnAllPeers ? [] : Allocate(CreateRequest(pin, existing, []), existing, size: 0);
        }
        catch (AllocationException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public PlacementRule GetRule(Pin? pin) => PlacementRule.Read(pin, _tags);

    private AllocationRequest CreateRequest(Pin pin, Pin? existing, IReadOnlyCollection<PeerId> excluded) => new(pin.Options.Replication)
    {
        Cid = pin.Cid,
        Rule = GetRule(pin),
        Current = existing is { LeavingPeers.Count: > 0 }
            ? [.. existing.Allocations!.Except(existing.LeavingPeers)]
            : existing?.Allocations ?? [],
        IsClosed = IsClosed,
        IsCollecting = peer => metrics.PingOf(peer).IsCollecting,
        IsServing = existing is null ? null : metrics.IsServing,
        Priority = pin.Options.UserAllocations ?? [],
        Excluded = [.. excluded],
        Eligible = IsEligible,
    };

    private IReadOnlyList<PeerId> Allocate(AllocationRequest request, Pin? existing, long size)
    {
        var allocated = Allocator.Allocate(request, GetMetrics(), random);
        Reserve(existing is null ? allocated : [.. allocated.Where(existing.IsRemoteFor)], size);
        if (logger.IsEnabled(LogLevel.Debug))
        {
            var (minimum, maximum) = request.Replication;
            var cid = request.Cid.IsDefined ? request.Cid.ToString() : "b";
            ClusterLog.Allocated(logger, cid, minimum, maximum, request.Current.Count, request.Priority.Count, string.Join(' ', allocated));
        }

        return allocated;
    }

    /// <summary>Returns v1.1.6's error, followed by advice if peers are full or lack a tag.</summary>
    private static ClusterException CreateShortage(AllocationException error, int minimum, List<PeerDescription> peers)
    {
        const int MaxNames = 5;
        var (text, facts) = (error.Message, new List<(string, object)> { ("count", minimum) });
        var names = peers.Where(static peer => peer.Obstacle == PeerObstacle.Full).Select(static peer => peer.Name)
            .Order(StringComparer.Ordinal).ToList();
        if (names.Count > 0)
        {
            var more = names.Count > MaxNames ? $" and {names.Count - MaxNames} more" : "";
            text += names.Count == 1 ? $" Peer {names[0]} is full" : $" Peers {string.Join(", ", names.Take(MaxNames))}{more} are full";
            text += ". Free space with \"ipfs-cluster-ctl ipfs gc\", raise Datastore.StorageMax, or add a peer.";
            facts.Add(("peers", string.Join(',', names.Take(MaxNames).Select(static name => name.Trim('"')))));
        }

        if (peers.Find(static peer => peer is { Obstacle: PeerObstacle.MissingTag, IsTrusted: true }) is { } untagged)
        {
            text += $" Peer {untagged.Name} {untagged.Reason}.";
            facts.Add(("untagged", untagged.Name.Trim('"')));
        }

        return new ClusterException(ClusterErrorKind.ResourceExhausted, text, error).WithCause(error.Cause, [.. facts]);
    }

    /// <summary>Returns a line for each peer: whether it can be allocated to, and otherwise why not.</summary>
    private static string Describe(List<PeerDescription> peers, AllocationRequest request) => string.Concat(peers.Select(peer =>
        $"\n    - {peer.Id}: " + (request.Current.Contains(peer.Id) ? "allocated already"
            : request.Excluded.Contains(peer.Id) ? "excluded"
            : peer.CanReceive ? "available"
            : peer.Reason)));

    /// <inheritdoc/>
    public bool IsEligible(PeerId peer) =>
        consensus.IsMember(peer) && new TrustPolicy(consensus, settings).MayReceive(peer) && !HasFailedSample(peer);

    /// <inheritdoc/>
    public void Reserve(IReadOnlyList<PeerId> receivers, long size)
    {
        lock (_lock)
        {
            for (var i = 0; i < receivers.Count; i++)
                _reservations.Add(receivers[i], size > 0 ? size : _meanSize);
        }
    }

    /// <inheritdoc/>
    public void SetMeanSize(long size)
    {
        lock (_lock)
            _meanSize = size;
    }

    /// <inheritdoc/>
    public PeerMetrics GetMetrics()
    {
        var now = GoTime.Now(clock);
        var at = (metrics.Version, now.UnixSeconds);
        lock (_lock)
        {
            if (_sorted is null || _sortedAt != at || _reservations.HasDrifted)
            {
                // Metrics such as tags say nothing of the IPFS daemon.
                var usable = settings.AllocateBy.SelectMany(metrics.Latest).Where(metric => !metrics.PingOf(metric.Peer).HasNoDaemon);
                _sorted = PeerMetrics.Create(_reservations.Subtract(usable), settings.AllocateBy, now, _tags, metrics.GetMachine);
                _sortedAt = at;
            }

            return _sorted;
        }
    }
}
