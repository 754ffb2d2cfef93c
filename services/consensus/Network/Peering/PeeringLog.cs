using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>Log messages of the network side. Event ids 1200 to 1299.</summary>
internal static partial class PeeringLog
{
    [LoggerMessage(1200, LogLevel.Information, "libp2p Resource Manager ENABLED: Limits based on max_memory: {Memory}, max_fds: {Descriptors}")]
    internal static partial void LimitsOn(ILogger logger, long memory, int descriptors);

    [LoggerMessage(1201, LogLevel.Information, "libp2p Resource Manager DISABLED")]
    internal static partial void LimitsOff(ILogger logger);

    [LoggerMessage(1202, LogLevel.Debug, "could not get heads from {Peer}: {Reason}")]
    internal static partial void HeadsNotTold(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(1204, LogLevel.Debug, "invalid ancestors request from {Peer}: {Reason}")]
    internal static partial void AncestorsNotAsked(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(1210, LogLevel.Information, "reconnected to {Peer}")]
    internal static partial void Reconnected(ILogger logger, PeerId peer);

    [LoggerMessage(1211, LogLevel.Information, "reconnected to priority peer {Peer}")]
    internal static partial void ReconnectedToPriorityPeer(ILogger logger, PeerId peer);

    [LoggerMessage(1212, LogLevel.Error, "cannot connect to {Peer}, retrying: {Reason}")]
    internal static partial void CannotConnect(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(1213, LogLevel.Warning, "cannot reach {Peer}, retrying: {Reason}")]
    internal static partial void NotReached(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(1214, LogLevel.Debug, "{Reason}")]
    internal static partial void DialFailed(ILogger logger, string reason);

    [LoggerMessage(1215, LogLevel.Critical, "reconnecting to peers has stopped")]
    internal static partial void KeeperFailed(ILogger logger, Exception exception);

    /// <param name="logger">Facility restapi.</param>
    /// <param name="addresses">Multiaddresses with <c>/p2p/</c>, one a line and indented by 8.</param>
    [LoggerMessage(1217, LogLevel.Information, "RESTAPI (libp2p-http): ENABLED. Listening on:\n{Addresses}\n\n")]
    internal static partial void RestApiEnabled(ILogger logger, string addresses);

    [LoggerMessage(1220, LogLevel.Error, "the peerstore file {Path} could not be saved: {Reason}")]
    internal static partial void PeerstoreNotSaved(ILogger logger, string path, string reason);

    [LoggerMessage(1221, LogLevel.Error, "the peerstore file {Path} could not be read: {Reason}")]
    internal static partial void PeerstoreNotRead(ILogger logger, string path, string reason);

    [LoggerMessage(1222, LogLevel.Error, "error parsing multiaddress from peerstore: {Line}: {Reason}")]
    internal static partial void PeerstoreLineDamaged(ILogger logger, string line, string reason);

    [LoggerMessage(1223, LogLevel.Warning, "no other peer found at {Name} yet")]
    internal static partial void NameWithoutPeers(ILogger logger, Multiaddr name);

    [LoggerMessage(1246, LogLevel.Debug, "nobody to join at {Address}: {Reason}")]
    internal static partial void NotIdentified(ILogger logger, Multiaddr address, string reason);

    [LoggerMessage(1224, LogLevel.Error, "error resolving {Name}, retrying: {Reason}")]
    internal static partial void NameNotResolved(ILogger logger, Multiaddr name, string reason);

    [LoggerMessage(1225, LogLevel.Debug, "adding peer address {Address}")]
    internal static partial void AddingAddress(ILogger logger, Multiaddr address);

    [LoggerMessage(1234, LogLevel.Debug, "publish metric: '{Peer}' - '{Name}' - '{Value}'")]
    internal static partial void PublishingMetric(ILogger logger, PeerId peer, string name, string value);

    [LoggerMessage(1235, LogLevel.Debug, "received metric: '{Peer}' - '{Name}' - '{Value}'")]
    internal static partial void MetricReceived(ILogger logger, PeerId peer, string name, string value);

    [LoggerMessage(1230, LogLevel.Warning, "the metric {Name} is invalid or has expired and will not be published")]
    internal static partial void MetricNotPublished(ILogger logger, string name);

    [LoggerMessage(1231, LogLevel.Debug, "invalid metric received over pubsub: {Reason}")]
    internal static partial void MetricNotRead(ILogger logger, string reason);

    [LoggerMessage(1232, LogLevel.Warning, "a metrics subscriber is too slow, dropped {Count} metrics")]
    internal static partial void MetricsDropped(ILogger logger, int count);

    [LoggerMessage(1233, LogLevel.Warning, "the metric {Name} will not be published: {Reason}")]
    internal static partial void MetricTooLarge(ILogger logger, string name, string reason);

    [LoggerMessage(1240, LogLevel.Information, "Bootstrapping to {Address}")]
    internal static partial void Bootstrapping(ILogger logger, Multiaddr address);

    [LoggerMessage(1241, LogLevel.Error, "bootstrap to {Address} failed: {Reason}")]
    internal static partial void BootstrapFailed(ILogger logger, Multiaddr address, string reason);

    [LoggerMessage(1242, LogLevel.Information, "{Self}: joined {Peer}'s cluster")]
    internal static partial void Joined(ILogger logger, PeerId self, PeerId peer);

    [LoggerMessage(1243, LogLevel.Error, "{Reason}")]
    internal static partial void JoinFailed(ILogger logger, string reason);

    [LoggerMessage(1246, LogLevel.Warning, "{Address} does not end with /p2p/<peer>, so {Peer}, to which it leads, is not trusted and its pins are ignored; if it is the right one, add it to crdt.trusted_peers")]
    internal static partial void NotTrustedByName(ILogger logger, Multiaddr address, PeerId peer);

    [LoggerMessage(1236, LogLevel.Error, "the clock of {Peer} is {Minutes} minutes {Direction} that of this machine; set the wrong one (NTP), because peers of v1.1.6 with different clocks count each other as dead")]
    internal static partial void ClockDiffers(ILogger logger, PeerId peer, double minutes, string direction);

    [LoggerMessage(1244, LogLevel.Warning, "post-join task failed: {Reason}")]
    internal static partial void JoinNotCompleted(ILogger logger, string reason);

    [LoggerMessage(1203, LogLevel.Warning, "{Remote} connected with a different cluster secret; if it belongs to this cluster, set its cluster.secret to the value of this peer")]
    internal static partial void Stranger(ILogger logger, Multiaddr remote);

    [LoggerMessage(1205, LogLevel.Error, "two machines use the identity of {Peer}, at {Addresses}; give one of them another identity.json: 'ipfs-cluster-service --config <new folder> init' makes one")]
    internal static partial void IdentityShared(ILogger logger, PeerId peer, string addresses);

    [LoggerMessage(1247, LogLevel.Error, "another machine uses the identity of this peer, at {Addresses}; give one of them another identity.json: 'ipfs-cluster-service --config <new folder> init' makes one")]
    internal static partial void OwnIdentityShared(ILogger logger, string addresses);

    [LoggerMessage(1248, LogLevel.Debug, "could not inform {Peer} at {Address} that another machine uses its identity: {Reason}")]
    internal static partial void SharedIdentityNotSent(ILogger logger, PeerId peer, Multiaddr address, string reason);

    [LoggerMessage(1245, LogLevel.Warning, "could not connect the IPFS daemon to those of the other peers: {Reason}")]
    internal static partial void SwarmNotConnected(ILogger logger, string reason);
}
