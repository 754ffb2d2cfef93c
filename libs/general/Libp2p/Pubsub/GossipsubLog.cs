using Microsoft.Extensions.Logging;

namespace Libp2p.Pubsub;

/// <summary>Log messages of gossipsub. Event ids are stable; 2100 to 2199 are reserved for it.</summary>
internal sealed partial class GossipsubLog(ILogger logger)
{
    [LoggerMessage(2100, LogLevel.Debug, "Gossip with {Peer} over {Protocol}.")]
    public partial void PeerAdded(PeerId peer, string protocol);

    [LoggerMessage(2101, LogLevel.Debug, "Gossip with {Peer} ended: {Reason}")]
    public partial void PeerRemoved(PeerId peer, string reason);

    [LoggerMessage(2102, LogLevel.Debug, "Message of {Peer} refused: {Reason}")]
    public partial void MessageRefused(PeerId peer, string reason);

    [LoggerMessage(2103, LogLevel.Warning, "Invalid pubsub RPC from {Peer}, stream reset: {Reason}")]
    public partial void Garbage(PeerId peer, string reason);

    [LoggerMessage(2104, LogLevel.Debug, "Dropped an RPC to {Peer}: the queue is full.")]
    public partial void FrameDropped(PeerId peer);

    [LoggerMessage(2105, LogLevel.Debug, "Could not connect to a peer from a PRUNE: {Reason}")]
    public partial void ExchangeFailed(string reason);

    [LoggerMessage(2106, LogLevel.Error, "The validator of topic {Topic} failed; the message is refused.")]
    public partial void ValidatorFailed(Exception exception, string topic);

    [LoggerMessage(2107, LogLevel.Error, "Gossip heartbeats ended.")]
    public partial void HeartbeatFailed(Exception exception);

    [LoggerMessage(2108, LogLevel.Warning, "A subscriber of {Topic} is too slow; dropped its oldest message.")]
    public partial void SubscriberLags(string topic);
}
