using System.Text.RegularExpressions;

namespace Cluster.Contracts;

/// <summary>Puts errors into plain words. The REST API and the services keep the wording of v1.1.6, because scripts compare it.</summary>
public static partial class ErrorWording
{
    /// <summary>The beginning of the error for a pin that cannot get its minimum of holders, in both wordings.</summary>
    public const string NotEnoughPeers = "not enough peers";

    private const string WrongFactors =
        "the minimum of copies must be at least 1 and at most the maximum, or both must be -1 for all peers";

    /// <summary>Returns the message with the errors about options, allocation and dialling reworded. Other text stays as it is.</summary>
    public static string Simplify(string message) => message switch
    {
        "pin.ExpireAt set before current time" => "the expiry of the pin is in the past",
        _ when message.StartsWith("cluster.replication_factor_m", StringComparison.Ordinal) => WrongFactors,
        _ => FailedDial().Replace(Allocation().Replace(message, DescribeAllocation), DescribeDial),
    };

    // The numbers of the allocator leave out the peers that hold the pin already.
    private static string DescribeAllocation(Match match)
    {
        var (needed, available) = (match.Groups["needed"].Value, match.Groups["available"].Value);
        var candidates = available switch { "0" => "no peer", "1" => "only 1 peer", _ => $"only {available} peers" };
        return $"{NotEnoughPeers}: the pin is {needed} short of its minimum of copies, and {candidates} can take a new one.";
    }

    // A line for each address follows the first one. A sentence after those names a wrong setting, and is kept.
    private static string DescribeDial(Match match) => match.Groups["more"].Success ? "it cannot be reached. " : "it cannot be reached";

    [GeneratedRegex(@"not enough peers to allocate CID\. Needed at least: (?<needed>\d+)\. Wanted at most: \d+\. "
        + @"Available candidates: (?<available>\d+)\. See logs for more info\.")]
    private static partial Regex Allocation();

    [GeneratedRegex(@"(failed to dial: failed to dial \w+: .*(\n  \* .*)*|failed to find any peer in table)(?<more>\n)?")]
    private static partial Regex FailedDial();
}
