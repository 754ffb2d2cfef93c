using Cluster.Consensus.Allocation;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;
using Microsoft.Extensions.Logging;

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
            var text = $"{e.Message}: {request.Rule.DescribeShortage(e.Found, metrics)}";
            throw new ClusterException(ClusterErrorKind.ResourceExhausted, e.Cause, text, e);
        }
        catch (AllocationException e)
        {
            ClusterLog.NotEnoughCandidates(logger, pin.Cid.IsDefined ? pin.Cid.ToString() : "b", e.Message + Describe(request));
            throw new ClusterException(ClusterErrorKind.ResourceExhausted, e.Cause, e.Message + DescribeFullPeers(request), e);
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

    /// <summary>Returns the sentences that follow v1.1.6's error if peers are full.</summary>
    private string DescribeFullPeers(AllocationRequest request)
    {
        const int MaxNames = 5;
        List<string> names =
        [
            .. metrics.Latest("ping").Select(ping => ping.Peer).Except(request.Current)
                .Where(peer => metrics.PingOf(peer).IsFull && IsEligible(peer))
                .Select(metrics.GetDisplayName)
                .Order(StringComparer.Ordinal),
        ];
        if (names.Count == 0)
            return "";
        var more = names.Count > MaxNames ? $" and {names.Count - MaxNames} more" : "";
        var subject = names.Count == 1 ? $"Peer {names[0]} is full" : $"Peers {string.Join(", ", names.Take(MaxNames))}{more} are full";
        return $" {subject}. Free space with \"ipfs-cluster-ctl ipfs gc\", raise Datastore.StorageMax, or add a peer.";
    }

    /// <summary>Returns a line for each peer that is up: whether it can be allocated to, and otherwise why not.</summary>
    private string Describe(AllocationRequest request)
    {
        var peers = metrics.Latest("ping").Select(ping => ping.Peer).OrderBy(peer => peer.ToString(), StringComparer.Ordinal);
        return string.Concat(peers.Select(peer => $"\n    - {peer}: {Describe(peer, request)}"));
    }

    private string Describe(PeerId peer, AllocationRequest request)
    {
        if (request.Current.Contains(peer))
            return "allocated already";
        if (request.Excluded.Contains(peer))
            return "excluded";
        if (HasFailedSample(peer))
            return "a follower that has failed a sample of its copies";
        if (request.Eligible?.Invoke(peer) == false)
            return "not a member, or excluded by pin_only_on_trusted_peers or pin_only_on_untrusted_peers";
        if (IsClosed?.Invoke(peer) == true)
            return "being drained, or in maintenance";
        if (metrics.PingOf(peer).HasNoDaemon)
            return "its IPFS daemon has not responded yet";
        var missing = settings.AllocateBy.Where(name => !metrics.Latest(name).Any(metric => metric.Peer == peer)).ToList();
        if (missing.Count == 0)
            return "available";
        var reason = missing.Contains("freespace") ? " (the repository of its IPFS daemon is full, or the IPFS daemon does not respond)" : "";
        return $"no valid metric {string.Join(", ", missing)}{reason}";
    }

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
                _sorted = PeerMetrics.Create(_reservations.Subtract(usable), settings.AllocateBy, now, _tags);
                _sortedAt = at;
            }

            return _sorted;
        }
    }
}
