using Cluster.Consensus.Allocation;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>The state of the placement rule of a pin.</summary>
/// <param name="Rule">The rule.</param>
/// <param name="Misplaced">The holders that break it.</param>
/// <param name="Possible">The peers that could hold the pin together now, beginning with its holders.</param>
public sealed record RuleVerdict(PlacementRule Rule, IReadOnlyList<PeerId> Misplaced, IReadOnlyList<PeerId> Possible);

/// <summary>Compares the holders of pins with their placement rules. An instance serves one count or one list. Not thread-safe.</summary>
public sealed class RuleAudit(IConsensus consensus, MetricCache metrics, PeerDescriber peers)
{
    private readonly TagLookup _tags = metrics.GetTrustedTags(consensus.IsTrusted);

    private PeerId[] Serving => field ??= [.. metrics.Latest("ping").Select(static ping => ping.Peer).Where(metrics.IsServing).Order()];

    private PeerId[] Receivers => field ??= Array.FindAll(Serving, peer => peers.Describe(peer).CanReceive);

    /// <summary>Returns the state of a pin's rule; null if it has none.</summary>
    public RuleVerdict? Judge(Pin? pin)
    {
        if (pin is null || PlacementRule.Read(pin, _tags) is not { IsNone: false } rule)
            return null;

        // An older peer, or a request that crossed the rule on its way, can put such a pin on all peers.
        var staying = pin.IsOnAllPeers ? Serving : [.. (pin.Allocations ?? []).Except(pin.LeavingPeers)];
        var misplaced = rule.FindMisplaced(staying);

        // A leaving peer may share a tag with its successor, but in the wrong region it is reported until it has left.
        var leaving = pin.LeavingPeers.Where(peer => rule.FindViolation(peer, []) is not null);
        return new(rule, [.. misplaced, .. leaving], rule.Extend(staying.Except(misplaced).Intersect(Serving), Receivers));
    }

    /// <summary>Returns a sentence for each way in which a pin that needs so many copies does not meet its rule.</summary>
    public IEnumerable<string> Describe(RuleVerdict verdict, int needed)
    {
        foreach (var peer in verdict.Misplaced)
        {
            var violation = verdict.Rule.FindViolation(peer, verdict.Possible) ?? "shares a tag with another holder";
            yield return $"The copy on {metrics.GetDisplayName(peer)} is misplaced, because that peer {violation}.";
        }

        if (verdict.Possible.Count < needed)
            yield return $"The rule admits too few peers: {verdict.Rule.DescribeShortage(verdict.Possible, peers)}.";
    }
}
