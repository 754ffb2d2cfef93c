using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

internal static partial class SamplingLog
{
    [LoggerMessage(9000, LogLevel.Warning,
        "the follower {Peer} reports a good copy of {Pin}, but does not send its block {Block}. None of its copies count for now")]
    public static partial void Failed(ILogger logger, PeerId peer, Cid pin, Cid block);

    [LoggerMessage(9001, LogLevel.Information, "the copies of the follower {Peer} count again as they pass new samples")]
    public static partial void Recovered(ILogger logger, PeerId peer);

    [LoggerMessage(9002, LogLevel.Debug, "could not sample the follower {Peer}: {Reason}")]
    public static partial void NotSampled(ILogger logger, PeerId peer, string reason);
}
