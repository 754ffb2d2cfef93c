using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Log messages about the history of the pinset. Event ids 1134 to 1149.</summary>
internal static partial class HistoryLog
{
    [LoggerMessage(1134, LogLevel.Information, "fetching the pinset's state from {Peer} in place of its history")]
    internal static partial void Fetching(ILogger logger, PeerId peer);

    [LoggerMessage(1135, LogLevel.Warning, "could not fetch the state of {Peer}, which may be busy: {Reason}, retrying")]
    internal static partial void NotFetched(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(EventId = 1136, Message = "merged a state. This peer's history is incomplete: older versions cannot catch up from it")]
    internal static partial void Merged(ILogger logger, LogLevel level);

    [LoggerMessage(1138, LogLevel.Debug, "could not ask {Peer} about the history: {Reason}")]
    internal static partial void RequestFailed(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(EventId = 1139, Message = "could not send the state to {Peer}: {Reason}")]
    internal static partial void NotServed(ILogger logger, LogLevel level, PeerId peer, string reason);

    [LoggerMessage(1141, LogLevel.Warning, "max_history_bytes is not applied: {Peers} may run an older version, which needs all history. "
        + "Upgrade or connect them, or stop them and run \"peers rm\" against this peer")]
    internal static partial void LimitRests(ILogger logger, string peers);

    [LoggerMessage(1142, LogLevel.Warning, "{Peer} runs an older version, which needs history that this peer has deleted. "
        + "Its pinset may stay incomplete and stale: upgrade it")]
    internal static partial void ShutOut(ILogger logger, PeerId peer);

    [LoggerMessage(1143, LogLevel.Warning, "could not store the version of {Peer}: {Reason}")]
    internal static partial void NotRemembered(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(1144, LogLevel.Information, "the history of {Pins} pins takes {Bytes} bytes. "
        + "If no peer runs an older version, set consensus.crdt.max_history_bytes to {Limit}")]
    internal static partial void LimitSuggested(ILogger logger, ulong pins, long bytes, long limit);

    [LoggerMessage(1145, LogLevel.Debug, "deleted {Bytes} bytes of history below height {Height}")]
    internal static partial void Trimmed(ILogger logger, long bytes, ulong height);

    [LoggerMessage(1146, LogLevel.Debug, "keeping the history for a peer that merges the state")]
    internal static partial void TrimDelayed(ILogger logger);
}
