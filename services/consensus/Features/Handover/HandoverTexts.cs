using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Handover;

/// <summary>The warnings and the refusal of a handover. They read the same before and after it.</summary>
internal static class HandoverTexts
{
    private const int MaxExamples = 10;

    public static string DescribeRefusal(HandoverTerms terms, List<string> names) =>
        $"these names of {terms.Giver}'s folders or pins are taken by a folder or a pin at {terms.Receiver}: {Quote(names)}. "
        + "Give each a free name with --rename OLD=NEW";

    public static IEnumerable<string> DescribeLimits(User receiver, OwnerUsage usage, ReplicationFactors highest)
    {
        const string Effect = "Nothing that is stored is removed, but new pins are refused until the user's limit is raised";
        if (receiver.MaxPins > 0 && usage.Pins > receiver.MaxPins)
            yield return $"{usage.Pins} pins are more than {receiver.Name}'s limit of {receiver.MaxPins}. {Effect}";
        if (receiver.MaxBytes > 0 && usage.Bytes > receiver.MaxBytes)
        {
            yield return $"{SizeText.Format(usage.Bytes)} are more than {receiver.Name}'s limit of {SizeText.Format(receiver.MaxBytes)}. "
                + Effect;
        }

        if (receiver.MaxReplication > 0 && (highest.IsAllPeers || highest.Maximum > receiver.MaxReplication))
        {
            yield return $"some content has more copies than {receiver.Name}'s limit of {receiver.MaxReplication}. It keeps them, but new "
                + "versions of it are refused until the user's limit is raised";
        }
    }

    public static string DescribeFiles(List<string> names) =>
        $"both users have pins with these names, each of which then means the newest of its pins: {Quote(names)}";

    public static string DescribeUnusedRenames(HandoverTerms terms, List<string> names) =>
        $"{terms.Giver} has no folder or pin to rename with these names: {Quote(names)}";

    public static string DescribeSilence(HandoverTerms terms, PeerId[] peers) =>
        $"some peers do not answer, and may be changing the same pins. So that nothing is lost, {terms.Receiver} keeps two pins of each "
        + $"CID that both users had, and an unpin removes both. The peers: {string.Join(", ", peers)}";

    public static string DescribeRest(HandoverTerms terms, long pins) =>
        $"{terms.Giver} has gone on pinning meanwhile (pins left: {pins}). Revoke that user's keys, and repeat the handover";

    private static string Quote(List<string> names) =>
        string.Join(", ", names.Take(MaxExamples).Select(HandoverTerms.Quote)) + (names.Count > MaxExamples ? " and more" : "");
}
