using Cluster.Contracts.Api.V1;

namespace Cluster.Hosting.Stores;

/// <summary>Puts the entries of a peer's list of what holds space into words, so that all reports say the same.</summary>
public static class SpaceUseText
{
    /// <summary>The command that gives content with a lost record a new one.</summary>
    public const string PinCommand = "ipfs-cluster-ctl pin add CID";

    /// <summary>Returns whether an entry keeps the peer from collecting any garbage.</summary>
    public static bool StopsCollections(SpareGroup use) => use.Reason is SpareReason.OldBlocks or SpareReason.Collection;

    /// <summary>Returns whether an entry is more than the moment for which any deletion can wait for another peer.</summary>
    public static bool IsLasting(SpareGroup use) => StopsCollections(use) || use.WaitedSeconds >= 5;

    /// <summary>Returns the reason as a clause.</summary>
    /// <param name="use">The entry as the tracker reports it, with only the details in its message.</param>
    /// <param name="peerName">The name of the awaited peer, if it is known.</param>
    public static string Describe(SpareGroup use, string? peerName = null)
    {
        var peer = string.IsNullOrEmpty(peerName) ? use.AwaitedPeer : peerName;
        return use.Reason switch
        {
            SpareReason.Retention => "the minimum retention has not passed",
            SpareReason.Grace => "the grace has not passed",
            SpareReason.Update => "an unfinished update may need the blocks" + (peer.Length > 0 ? $", and its holder {peer} is down" : ""),
            SpareReason.Confirmation when peer.Length > 0 => $"its new holder {peer} is down, so it may be the last copy",
            SpareReason.Upload => peer.Length > 0 ? $"an upload is not settled until {peer} answers" : "an upload is not settled",
            SpareReason.Member => $"member {peer} has not answered",
            SpareReason.Checking => use.Message.Length > 0 ? $"the check has failed: {use.Message}" : "the deletion is under way",
            SpareReason.Failed => $"the unpin has failed: {use.Message}",
            SpareReason.NoRecord => "the pinset has no record of the upload",
            SpareReason.LostRecord => "the trusted peers have lost its record, so it may be the only copy",
            SpareReason.OldBlocks => "its IPFS daemon has blocks that are older than its records"
                + (use.Message.Length > 0 ? $" ({use.Message})" : ""),
            SpareReason.Garbage => "blocks without a pin stay until a garbage collection",
            SpareReason.Leftover => use.Message.Length > 0
                ? $"the pins of its IPFS daemon are not compared with the pinset: {use.Message}"
                : "its IPFS daemon has a pin that the pinset does not ask for, which may be the only copy",
            SpareReason.MissingChanges => "nothing expires, because older changes of the pinset are missing",
            _ => use.Message,
        };
    }

    /// <summary>Returns the reason followed by what an operator can do about it, without a final full stop.</summary>
    public static string Advise(SpareGroup use) => Describe(use) + use switch
    {
        { Command.Length: 0 } => "",
        { Reason: SpareReason.OldBlocks } =>
            $". Once the peer is in its cluster and all that you need is pinned, run \"{use.Command}\", which gives up the other blocks",
        { AwaitedPeer.Length: > 0 } => $". Start that peer, or run \"{use.Command}\" if it is gone for good",
        _ => "",
    };
}
