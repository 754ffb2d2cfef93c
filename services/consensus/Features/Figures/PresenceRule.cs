namespace Cluster.Consensus.Figures;

/// <summary>Derives the state of a peer from its two responses.</summary>
public static class PresenceRule
{
    /// <summary>Returns the state with its reason.</summary>
    /// <param name="counts">The error of the request to its tracker, if any.</param>
    /// <param name="space">The error of the request to its IPFS daemon, if any.</param>
    /// <param name="reportsIpfsDown">Whether its ping says that its IPFS daemon is down.</param>
    public static (PeerPresence Presence, string Error) Apply(ClusterException? counts, ClusterException? space, bool reportsIpfsDown) =>
        (counts, space) switch
        {
            ({ Kind: ClusterErrorKind.NotTrusted }, _) => (PeerPresence.Rejecting, counts.Message),
            (_, { Kind: ClusterErrorKind.NotTrusted }) => (PeerPresence.Rejecting, space.Message),
            ({ Kind: not ClusterErrorKind.Unimplemented }, _) => (PeerPresence.Unreachable, counts.Message),
            (null, null) => (PeerPresence.Present, string.Empty),
            (_, null) => (PeerPresence.Legacy, string.Empty),

            // A busy IPFS daemon is slow to measure its repository.
            (null, { InnerException: TimeoutException }) when !reportsIpfsDown => (PeerPresence.Present, string.Empty),
            (not null, { Kind: ClusterErrorKind.Unavailable }) => (PeerPresence.Unreachable, space.Message),
            _ => (PeerPresence.IpfsDown, space.Message),
        };
}
