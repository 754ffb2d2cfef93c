using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Finds the trusted peers through which a caller without a key may change the pinset of a cluster that has keys.</summary>
internal static class IgnoredKeys
{
    private const string Advice = "Upgrade it. Until then, give its APIs passwords.";

    /// <summary>Returns the problems for <c>health</c> and the console.</summary>
    public static IEnumerable<Problem> FindProblems(IEnumerable<V1.PeerFigures> peers, IConsensus consensus) =>
        from figures in consensus.State.Access.Current.IsClosed ? peers : []
        let id = figures.Peer.Id.ToPeerId()
        where consensus.IsTrusted(id) && (figures.Presence == V1.PeerPresence.Legacy || consensus.OlderPeers.Contains(id))
        let name = figures.Peer.Name.Length > 0 ? figures.Peer.Name : $"{id}"
        select new Problem
        {
            Type = ProblemType.KeysIgnored,
            Severity = Verdict.Warning,
            Peer = figures.Peer.ToApi(),
            Message = $"{name} runs IPFS Cluster v1.1.6, which ignores the cluster's keys, and can unpin anything. {Advice}",
        };
}
