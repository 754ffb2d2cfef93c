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

    /// <summary>Returns the error of a write for which a rule admits fewer peers than its minimum.</summary>
    public static ClusterException RejectShortage(this PlacementRule rule, int minimum, IReadOnlyList<PeerId> found, PeerDescriber peers)
    {
        var copies = minimum == 1 ? "a copy" : $"{minimum} copies";
        var text = $"cannot store {copies} under the rule \"{rule}\": {rule.DescribeShortage(found, peers)}";
        return new(ClusterErrorKind.ResourceExhausted, ErrorCause.PlacementRule, text);
    }

    /// <summary>Names the peers that were found, and says for the others why they cannot take a copy.</summary>
    public static string DescribeShortage(this PlacementRule rule, IReadOnlyList<PeerId> found, PeerDescriber peers)
    {
        var others = peers.DescribeAll().Where(peer => !found.Contains(peer.Id))
            .OrderBy(peer => rule.FindViolation(peer.Id, found) is not null).ThenBy(static peer => peer.Name, StringComparer.Ordinal)
            .Take(MaxNamedPeers).Select(peer => $"; {peer.Name} {Explain(peer)}");
        var names = string.Join(", ", found.Select(peer => peers.Describe(peer).Name).Order(StringComparer.Ordinal));
        return (found.Count == 0 ? "no peer can hold a copy" : $"only {names} can hold a copy") + string.Concat(others);

        // The tags of a peer that is down have expired, which is not the cause. An upload excludes a peer that has failed to store it.
        string Explain(PeerDescription peer) => (peer.IsUp ? rule.FindObstacle(peer.Id, found) : rule.FindViolation(peer.Id, found))
            ?? (peer.CanReceive ? "was left out of this attempt" : peer.Reason);
    }
}
