using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>Describes peers from the cached metrics, without requests. Thread-safe.</summary>
/// <param name="metrics">The metrics of all peers.</param>
/// <param name="consensus">The members, the trust in them, and their jobs.</param>
/// <param name="options">The settings of allocation.</param>
/// <param name="timeProvider">The clock by which jobs end.</param>
/// <param name="hasFailedSample">Returns whether a peer is a follower that has failed a sample of its copies.</param>
public sealed class PeerDescriber(
    MetricCache metrics, IConsensus consensus, ClusterOptions options, TimeProvider timeProvider, Func<PeerId, bool> hasFailedSample)
{
    private const string TagPrefix = "tag:";

    /// <summary>Describes every peer whose ping has arrived since the start.</summary>
    public IEnumerable<PeerDescription> DescribeAll() => metrics.GetLastSeen().Keys.Order().Select(Describe);

    public PeerDescription Describe(PeerId peer)
    {
        var missing = options.AllocateBy.Where(name => !metrics.Has(peer, name)).ToList();
        var missingTags = missing.Where(IsTag).Select(static name => name[TagPrefix.Length..]).Where(tag => Lacks(peer, tag)).ToList();
        var (isTrusted, (obstacle, reason)) = (consensus.IsTrusted(peer), FindObstacle(peer, missing, missingTags));
        return new(peer, metrics.GetDisplayName(peer))
        {
            IsTrusted = isTrusted,
            Tags = metrics.ListTags(peer)
                .Where(tag => isTrusted || tag.Key == Volunteers.Tag || options.AllocateBy.Contains(TagPrefix + tag.Key)).ToDictionary(),
            Obstacle = obstacle,
            Reason = reason,
            LacksTagForGood = obstacle == PeerObstacle.MissingTag && missingTags.Exists(tag => metrics.FindTag(peer, tag).Value is ""),
        };
    }

    private static bool IsTag(string metric) => metric.StartsWith(TagPrefix, StringComparison.Ordinal);

    /// <summary>A peer publishes its tags together. While it has no valid one, they may all be on their way, as after its start.</summary>
    private bool Lacks(PeerId peer, string missingTag) =>
        metrics.FindTag(peer, missingTag).Value is "" || metrics.ListTags(peer).Keys.Any(tag => metrics.FindTag(peer, tag).IsCurrent);

    private (PeerObstacle, string) FindObstacle(PeerId peer, List<string> missing, List<string> missingTags)
    {
        var ping = metrics.PingOf(peer);
        if (!metrics.Has(peer, "ping"))
            return (PeerObstacle.Offline, "is offline");
        if (ping.HasNoDaemon || ping.IsDaemonDown)
            return (PeerObstacle.IpfsDown, "has an IPFS daemon that does not respond");
        if (!consensus.IsMember(peer))
            return (PeerObstacle.Excluded, "is not a member");
        if (!new TrustPolicy(consensus, options).MayReceive(peer))
            return (PeerObstacle.Excluded, $"is excluded by pin_only_on_{(options.PinOnlyOnTrustedPeers ? "" : "un")}trusted_peers");
        if (hasFailedSample(peer))
            return (PeerObstacle.FailedSample, "has failed a sample of its copies");
        if (HasJob(ClusterJobType.Drain))
            return (PeerObstacle.Draining, "is being drained");
        if (HasJob(ClusterJobType.Maintenance))
            return (PeerObstacle.Maintenance, "is in maintenance");
        if (ping.IsFull)
            return (PeerObstacle.Full, ping.CannotStore ? "has an IPFS daemon that cannot write to its disk" : "is full");
        if (missingTags.Count > 0)
            return (PeerObstacle.MissingTag, $"lacks the tag {string.Join(" and the tag ", missingTags)}, which allocate_by requires");

        // An older peer does not say in its ping why it has stopped publishing its free space.
        var hint = missing.Contains("freespace") ? " (the repository of its IPFS daemon is full, or the IPFS daemon does not respond)" : "";
        return missing.Count > 0 ? (PeerObstacle.MissingMetric, $"has no valid metric {string.Join(", ", missing)}{hint}") : (default, "");

        bool HasJob(ClusterJobType type) => consensus.State.Jobs.Find(type, peer, timeProvider.GetUtcNow()) is not null;
    }
}
