using Cluster.Consensus.Metrics;
using Cluster.Contracts;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>Explains why a placement rule is not met.</summary>
public static class PlacementErrors
{
    private const int MaxNamedPeers = 8;

    /// <summary>Rejects peers that a person has chosen if the rule does not admit them together.</summary>
    public static void ThrowIfNotAdmitted(this PlacementRule rule, IReadOnlyList<PeerId> chosen)
    {
        foreach (var peer in chosen)
        {
            if (rule.FindObstacle(peer, chosen) is not { } obstacle)
                continue;
            var text = $"the rule \"{rule}\" does not admit the chosen peer {peer}, which {obstacle}";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, ErrorCause.PlacementRule, text);
        }
    }

    /// <summary>Names the peers that were found, and says for the others why they cannot take a copy.</summary>
    public static string DescribeShortage(this PlacementRule rule, IReadOnlyList<PeerId> found, MetricCache metrics)
    {
        var others = metrics.GetLastSeen().Keys.Except(found)
            .OrderBy(peer => rule.FindViolation(peer, found) is not null).ThenBy(metrics.GetDisplayName, StringComparer.Ordinal)
            .Take(MaxNamedPeers).Select(peer => $"; {metrics.GetDisplayName(peer)} {Explain(peer)}");
        var names = string.Join(", ", found.Select(metrics.GetDisplayName).Order(StringComparer.Ordinal));
        return (found.Count == 0 ? "no peer can hold a copy" : $"only {names} can hold a copy") + string.Concat(others);

        string Explain(PeerId peer) => !metrics.IsServing(peer)
            ? rule.FindViolation(peer, found) ?? "is offline"
            : rule.FindObstacle(peer, found) ?? "is full, draining or in maintenance";
    }
}
