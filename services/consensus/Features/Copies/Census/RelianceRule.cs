namespace Cluster.Consensus.Census;

/// <summary>The facts that decide whether a copy can be relied on.</summary>
/// <param name="State">The state that its holder has reported.</param>
public readonly record struct CopyEvidence(CopyState State)
{
    /// <summary>Whether the holder's word does not count; see <see cref="Replication.TrustPolicy.CountsCopiesOf"/>.</summary>
    public bool IsUntrusted { get; init; }

    /// <summary>Whether the holder is about to stop, is being drained or is in maintenance, or the pin is being moved off it.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Whether the copy is in the same IPFS daemon as one that is given up or is already counted.</summary>
    public bool SharesIpfsDaemon { get; init; }
}

/// <summary>
/// The rule for "this copy can be relied on", which a drain, <c>ok-to-stop</c>, the removal of a peer, a release, a repair, the
/// lowering of a factor and the end of a replaced version all use before they give something up. What is unknown is never relied on.
/// <see cref="CopyQuestions"/> has the weaker questions.
/// </summary>
/// <remarks>
/// The rule judges what a holder reports, and a block can rot without the holder noticing. So a caller that lets bytes go also has the
/// holder confirm the copy, which makes it hash the blocks. <see cref="StopCheck"/> and the release of a retained copy do so.
/// </remarks>
public static class RelianceRule
{
    /// <summary>Returns whether a copy can be relied on.</summary>
    public static bool Accepts(CopyEvidence copy) => FindDoubt(copy) is null;

    /// <summary>Returns the reason why a copy cannot be relied on, as a sentence about its holder; null if it can.</summary>
    public static string? FindDoubt(CopyEvidence copy) => copy switch
    {
        { IsUntrusted: true } => "it is not trusted",
        { IsLeaving: true } => "it is draining, in maintenance or giving the pin up",

        // A retained copy is released as soon as the allocated peers confirm theirs, and one of those may be the peer that leaves.
        { State: CopyState.Retained } => "it keeps its copy only until other peers confirm theirs",
        { State: not CopyState.Good } => "it has not reported a good copy",
        { SharesIpfsDaemon: true } => "it shares its IPFS daemon with another peer",
        _ => null,
    };
}
