using Ipld;
using Microsoft.Extensions.Logging;

namespace Libp2p.Bitswap;

/// <summary>Log messages of bitswap. Event ids are stable; 2200 to 2299 are reserved for it.</summary>
internal sealed partial class BitswapLog(ILogger logger)
{
    [LoggerMessage(2200, LogLevel.Warning, "Invalid bitswap message from {Peer}, stream reset: {Reason}")]
    public partial void Garbage(PeerId peer, string reason);

    [LoggerMessage(2201, LogLevel.Debug, "Could not send a bitswap response to {Peer}: {Reason}")]
    public partial void AnswerFailed(PeerId peer, string reason);

    [LoggerMessage(2202, LogLevel.Debug, "Could not send the wantlist to {Peer}: {Reason}")]
    public partial void SendFailed(PeerId peer, string reason);

    [LoggerMessage(2203, LogLevel.Debug, "Dropped block {Cid} from {Peer}: not in the wantlist.")]
    public partial void Unwanted(Cid cid, PeerId peer);

    [LoggerMessage(2204, LogLevel.Error, "The block store failed to {Action} {Cid}.")]
    public partial void StoreFailed(Exception exception, string action, Cid cid);

    [LoggerMessage(2205, LogLevel.Warning, "The wantlist of {Peer} has more than {Limit} missing blocks; ignoring the rest.")]
    public partial void TooManyWants(PeerId peer, int limit);

    [LoggerMessage(2206, LogLevel.Error, "Block {Cid} has {Size} bytes, more than a bitswap message holds; it cannot be served.")]
    public partial void BlockTooLarge(Cid cid, int size);

    [LoggerMessage(2207, LogLevel.Error, "Serving blocks to {Peer} failed.")]
    public partial void ServingFailed(Exception exception, PeerId peer);
}
