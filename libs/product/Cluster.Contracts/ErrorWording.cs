namespace Cluster.Contracts;

/// <summary>Puts errors into plain words. The REST API and the services keep the wording of v1.1.6, because scripts compare it.</summary>
public static class ErrorWording
{
    /// <summary>The beginning of the error for a pin that cannot get its minimum of holders, in both wordings.</summary>
    public const string NotEnoughPeers = "not enough peers";

    /// <summary>Rewords a message that came without a cause, such as the error in the status of a copy.</summary>
    public static string Simplify(string message) => Simplify(OlderPeerErrors.Recognize(message), message);

    /// <summary>Returns the message with the errors about options, allocation and dialling reworded. Other text stays as it is.</summary>
    public static string Simplify(ErrorCause cause, string message) => cause switch
    {
        ErrorCause.ExpiryInPast => "the expiry of the pin is in the past",
        ErrorCause.InvalidReplication =>
            "the minimum of copies must be at least 1 and at most the maximum, or both must be -1 for all peers",

        // These two may be a part of any message, for example in a list of failed peers.
        _ => OlderPeerErrors.ReplaceFailedDial(OlderPeerErrors.ReplaceAllocation(message, DescribeAllocation), "it cannot be reached"),
    };

    // The numbers of the allocator leave out the peers that hold the pin already.
    private static string DescribeAllocation(string needed, string available)
    {
        var candidates = available switch { "0" => "no peer", "1" => "only 1 peer", _ => $"only {available} peers" };
        return $"{NotEnoughPeers}: the pin is {needed} short of its minimum of copies, and {candidates} can take a new one.";
    }
}
