using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Log messages of moves, in the facility <c>cluster</c>. Event ids 1082 to 1089 and 2900 to 2999.</summary>
internal static partial class PlacementLog
{
    [LoggerMessage(1082, LogLevel.Warning, "{Peer} is removed, but its pins may not all be repinned yet; the members go on: {Reason}")]
    internal static partial void RepinningUnconfirmed(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(2901, LogLevel.Error, "{Count} pins are below their minimum and no peer can take a copy; see \"repair --dry-run\"")]
    internal static partial void NoRoom(ILogger logger, long count);

    [LoggerMessage(2902, LogLevel.Debug, "a peer is left out of this round of moves: {Reason}")]
    internal static partial void PeerLeftOut(ILogger logger, string reason);

    [LoggerMessage(2903, LogLevel.Warning, "could not move all copies to other peers within {Seconds} s")]
    internal static partial void DrainIncomplete(ILogger logger, double seconds);

    [LoggerMessage(2904, LogLevel.Error, "this peer may hold the last copy of {Count} pins and stays a member; start it and drain it")]
    internal static partial void LastCopiesStay(ILogger logger, long count);

    [LoggerMessage(2950, LogLevel.Error, "this peer does not leave, and keeps its data: {Reason}")]
    internal static partial void MajorityStays(ILogger logger, string reason);

    [LoggerMessage(2905, LogLevel.Error, "could not tell whether this peer holds a last copy, so it stays a member: {Reason}")]
    internal static partial void CopiesUncounted(ILogger logger, string reason);
}
