using System.Text.Json.Nodes;
using Cluster.CommandLine;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Service.Setup;

/// <summary>The configuration that a cluster publishes for its followers. It has the cluster's secret. Does no I/O.</summary>
internal static class FollowerFile
{
    /// <summary>Returns why the secret would let a follower change the pinset; null if it would not.</summary>
    /// <param name="invite">The invite of the local peer.</param>
    /// <param name="peers">The reports of the peers.</param>
    /// <param name="acceptsUnknown">Whether the operator vouches for the trusted peers that do not tell whom they trust.</param>
    public static string? FindObstacle(Invite invite, IReadOnlyList<PeerFigures> peers, bool acceptsUnknown)
    {
        const string Cure = "replace the * in consensus.crdt.trusted_peers with the IDs of your own peers, and restart";
        if (invite.Consensus != "crdt")
            return "followers need CRDT mode, because in Raft mode every peer that has the secret is an administrator";
        if (invite.TrustedPeers.Count == 0)
            return $"this peer trusts all that have the secret, so each follower would be an administrator. On all your peers, {Cure}";

        // A trusted peer passes on the changes that it accepts.
        var trusted = ListTrusted(invite).Select(id => peers.FirstOrDefault(peer => peer.Peer.Id.Span.SequenceEqual(id.Bytes))
            ?? new() { Peer = new() { Id = ByteString.CopyFrom(id.Bytes) } }).ToList();
        if (trusted.FindAll(static peer => peer.Counts is { TrustsAllPeers: true }) is [_, ..] open)
            return $"each follower would be an administrator through {GetNames(open)}. There, {Cure}";
        return !acceptsUnknown && trusted.FindAll(static peer => peer.Counts is not { HasTrustsAllPeers: true }) is [_, ..] unknown
            ? $"it is unknown whether {GetNames(unknown)} would trust the followers. Start or upgrade each, and have it trust this peer. "
                + "Or make sure that consensus.crdt.trusted_peers has no * there, and add --force"
            : null;
    }

    /// <summary>Returns the file. It has no <c>peername</c>, so that each follower takes the name of its host.</summary>
    public static string Format(Invite invite) => new JsonObject
    {
        ["cluster"] = new JsonObject
        {
            ["secret"] = Convert.ToHexStringLower(invite.Secret.Span),
            ["listen_multiaddress"] = "/ip4/0.0.0.0/tcp/9096",
            ["peer_addresses"] = ToArray(ListAddresses(invite)),
        },
        ["consensus"] = new JsonObject
        {
            ["crdt"] = new JsonObject { ["cluster_name"] = invite.ClusterName, ["trusted_peers"] = ToArray(ListTrusted(invite)) },
        },
        ["informer"] = new JsonObject { ["disk"] = new JsonObject { ["metric_type"] = "freespace", ["metric_ttl"] = "30s" } },
        ["datastore"] = new JsonObject { ["pebble"] = new JsonObject() },
    }.ToString();

    public static IEnumerable<Multiaddr> ListAddresses(Invite invite) =>
        invite.Addresses.Select(static bytes => Multiaddr.FromBytes(bytes.Span));

    /// <summary>An invite also names members that the local peer trusts only because it has joined through them.</summary>
    private static IEnumerable<PeerId> ListTrusted(Invite invite) => invite.TrustedPeers
        .Select(static bytes => PeerId.FromBytes(bytes.Span))
        .Union(ListAddresses(invite).Select(static address => address.PeerId).OfType<PeerId>());

    private static JsonArray ToArray<T>(IEnumerable<T> items) => new([.. items.Select(static item => (JsonNode?)$"{item}")]);

    private static string GetNames(IEnumerable<PeerFigures> peers) => string.Join(", ", peers.Select(static figures =>
        figures.Peer.Name.Length > 0 ? TerminalText.Escape(figures.Peer.Name) : PeerId.FromBytes(figures.Peer.Id.Span).ToString()));
}
