using Cluster.Contracts.V1;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content;

internal static partial class ContentLog
{
    [LoggerMessage(5500, LogLevel.Warning,
        "the gateway of the IPFS daemon of {Peer} does not answer 404 for an unknown CID, so it is not used: set its Gateway.NoFetch")]
    public static partial void GatewayFetches(ILogger logger, PeerId peer);

    [LoggerMessage(5501, LogLevel.Debug, "not reading {Cid} from {Peer}: {State} {Reason}")]
    public static partial void HolderNotUsed(ILogger logger, PeerId peer, Cid cid, HolderState state, string reason);

    [LoggerMessage(5502, LogLevel.Warning, "could not have {Peer} scrub {Cid}: {Reason}")]
    public static partial void ScrubNotStarted(ILogger logger, PeerId peer, Cid cid, string reason);

    [LoggerMessage(5503, LogLevel.Warning, "a download of {Cid} from {Peer} broke off after {Bytes} bytes: {Reason}")]
    public static partial void BrokeOff(ILogger logger, Cid cid, PeerId peer, long bytes, string reason);

    [LoggerMessage(5580, LogLevel.Debug, "could not read a path below {Cid} at once, so it is read block by block: {Reason}")]
    public static partial void PathNotFetched(ILogger logger, Cid cid, string reason);

    [LoggerMessage(5504, LogLevel.Debug, "a CAR lacks the block {Cid}, so the rest is read block by block: {Reason}")]
    public static partial void CarHasGap(ILogger logger, Cid cid, string reason);

    [LoggerMessage(5505, LogLevel.Warning, "could not complete a response for {Cid}, so it was reset after {Bytes} bytes: {Reason}")]
    public static partial void ResponseReset(ILogger logger, Cid cid, long bytes, string reason);
}
