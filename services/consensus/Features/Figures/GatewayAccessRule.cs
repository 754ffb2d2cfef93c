using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.PublicApi;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Finds the content gateways that give away what others protect. One is enough, because each serves all pins.</summary>
public static class GatewayAccessRule
{
    private const string Cure = "set api.content.access on that peer to keys, or to open if that is intended, and restart it";

    public static GatewayAccess GetAccess(V1.PeerFigures peer) => (GatewayAccess)(peer.Counts?.GatewayAccess ?? 0);

    public static bool AnyNeedsKey(IEnumerable<V1.PeerFigures> peers) => peers.Any(static peer => GetAccess(peer) == GatewayAccess.Keys);

    /// <summary>Returns the problems for <c>health</c> and the console.</summary>
    public static IEnumerable<Problem> FindProblems(IReadOnlyList<V1.PeerFigures> peers) =>
        FindBesideKeys(peers, GatewayAccess.OpenByDefault).Select(static peer => new Problem
        {
            Type = ProblemType.GatewayOpen,
            Severity = Verdict.Warning,
            Peer = peer.Peer.ToApi(),
            Message = $"{Describe(peer)}. To resolve this, {Cure}.",
        });

    /// <summary>Returns the findings for <c>doctor</c>, which also names the peers that are too old to report their setting.</summary>
    public static IEnumerable<V1.Finding> Diagnose(IReadOnlyList<V1.PeerFigures> peers)
    {
        foreach (var peer in FindBesideKeys(peers, GatewayAccess.OpenByDefault))
            yield return Findings.Create("access", Describe(peer), Cure);
        foreach (var peer in FindBesideKeys(peers, GatewayAccess.Unspecified).Where(static peer => peer.Counts is not null))
        {
            var description = $"{GetName(peer)} is too old to report whether its content gateway asks for keys";
            yield return Findings.Create("access", description, "upgrade that peer, or check api.content.access there", isNote: true);
        }
    }

    private static IEnumerable<V1.PeerFigures> FindBesideKeys(IReadOnlyList<V1.PeerFigures> peers, GatewayAccess access) =>
        AnyNeedsKey(peers) ? peers.Where(peer => GetAccess(peer) == access) : [];

    private static string Describe(V1.PeerFigures peer) =>
        $"{GetName(peer)} serves every pin to anyone who knows its CID, while another content gateway asks for keys";

    private static string GetName(V1.PeerFigures peer) => peer.Peer.Name.Length > 0 ? peer.Peer.Name : ApiFields.FormatPeer(peer.Peer.Id);
}
