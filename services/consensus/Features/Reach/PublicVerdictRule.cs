using Cluster.Contracts.Api.V1;
using static System.FormattableString;

namespace Cluster.Consensus.Reach;

/// <summary>Sums the verdicts on peers up to one on a pin or on the cluster. An unknown one never counts as good. Does no I/O.</summary>
internal static class PublicVerdictRule
{
    private const string IsPrivate = "the IPFS network is private, so it is intended that others cannot fetch";

    /// <summary>The best first. An unknown holder may be reachable, so it keeps the verdict from being a no.</summary>
    private static readonly PublicVerdict[] Ranking =
        [PublicVerdict.Yes, PublicVerdict.Partly, PublicVerdict.Unknown, PublicVerdict.No, PublicVerdict.Private];

    /// <summary>Returns the verdict on a pin. Each of its parts needs one good copy.</summary>
    /// <param name="holders">The holders.</param>
    /// <param name="parts">The verdicts on the copies of the pin, or on those of each shard.</param>
    public static PublicAccess JudgePin(IReadOnlyList<PublicHolder> holders, IEnumerable<IEnumerable<PublicVerdict>> parts)
    {
        var verdict = parts.Select(static copies => copies.DefaultIfEmpty(PublicVerdict.No).MinBy(Rank))
            .DefaultIfEmpty(PublicVerdict.No).MaxBy(Rank);
        return Create(verdict, holders, verdict switch
        {
            PublicVerdict.Yes => "Yes: IPFS nodes and browsers can fetch this pin.",
            PublicVerdict.Partly => $"Partly: IPFS nodes can fetch this pin, but {DescribeLimit(holders)}.",
            PublicVerdict.No when holders.Count == 0 => "No: no peer holds this pin.",
            PublicVerdict.No => "No: others cannot reliably fetch this pin from any of its holders.",
            PublicVerdict.Private => $"Private: {IsPrivate} this pin.",
            _ when holders.Any(LacksOnlySearch) => "Unknown: a holder is reachable, but no search has confirmed that others find it.",
            _ => DescribeUnknown(holders, "this pin"),
        });
    }

    /// <summary>Returns the verdict on peers. A pin may be on any one of them, so all count.</summary>
    public static PublicAccess JudgePeers(IReadOnlyList<PublicHolder> peers, bool isLocal)
    {
        var verdicts = peers.Select(static peer => peer.Verdict).ToList();
        var open = verdicts.Count(static each => each is PublicVerdict.Yes or PublicVerdict.Partly);
        var closed = verdicts.Count(static each => each is PublicVerdict.No or PublicVerdict.Private);
        var verdict = open > 0 && closed > 0 ? PublicVerdict.Partly
            : verdicts.Contains(PublicVerdict.Unknown) ? PublicVerdict.Unknown
            : open > 0 ? verdicts.MaxBy(Rank)
            : verdicts.MinBy(Rank);
        var subject = isLocal ? "content from this peer" : "content from all peers";
        return Create(verdict, peers, verdict switch
        {
            PublicVerdict.Yes => $"Yes: IPFS nodes and browsers can fetch {subject}.",
            PublicVerdict.Partly when closed > 0 => Invariant($"Partly: others are known to reach only {open} of {peers.Count} peers."),
            PublicVerdict.Partly => $"Partly: IPFS nodes can fetch {subject}, but {DescribeLimit(peers)}.",
            PublicVerdict.No => $"No: others cannot reliably fetch content from {(isLocal ? "this" : "any")} peer.",
            PublicVerdict.Private => $"Private: {IsPrivate} content.",
            _ => DescribeUnknown(peers, subject),
        });
    }

    private static int Rank(PublicVerdict verdict) => Array.IndexOf(Ranking, verdict);

    private static bool LacksOnlySearch(PublicHolder holder) => holder.Verdict == PublicVerdict.Unknown
        && holder.Findings.Where(static each => each.State == PublicCheckState.Unknown)
            .All(static each => each.Check == PublicCheck.Search.Name || each.Check == PublicCheck.Browsers.Name);

    private static string DescribeLimit(IReadOnlyList<PublicHolder> holders) => holders
        .Where(static holder => holder.Verdict == PublicVerdict.Partly).SelectMany(static holder => holder.Findings)
        .Any(static each => each.Check == PublicCheck.Browsers.Name && each.State != PublicCheckState.Good)
            ? "browsers may not be able to connect"
            : "they may find it only after a delay";

    private static string DescribeUnknown(IReadOnlyList<PublicHolder> holders, string subject) =>
        holders.Any(static holder => holder.Verdict == PublicVerdict.Private)
        && holders.All(static holder => holder.Verdict is PublicVerdict.Private or PublicVerdict.Unknown)
            ? "Unknown: some peers could not be checked. The others are in a private IPFS network, as intended."
            : $"Unknown: the checks could not tell whether others can fetch {subject}.";

    private static PublicAccess Create(PublicVerdict verdict, IReadOnlyList<PublicHolder> holders, string summary) => new()
    {
        Verdict = verdict,
        Summary = summary,
        Holders = { holders.OrderBy(static holder => holder.Peer.Name, StringComparer.Ordinal) },
    };
}
