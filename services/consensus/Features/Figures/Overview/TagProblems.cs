using Cluster.Consensus.Allocation;
using Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Finds the mistakes in the tags of the trusted peers that would change where copies go.</summary>
internal static class TagProblems
{
    private const int MaxListed = 5;

    /// <param name="descriptions">The peers as allocation sees them.</param>
    /// <param name="peers">The same peers as the API lists them.</param>
    public static IEnumerable<Problem> Find(IReadOnlyList<PeerDescription> descriptions, IEnumerable<Peer> peers)
    {
        var trusted = descriptions.Where(static peer => peer.IsTrusted).ToList();
        foreach (var untagged in trusted.Where(static peer => peer.LacksTagForGood))
        {
            var (id, advice) = (untagged.Id.ToString(), "Add the tag to informer.tags.tags in its service.json, and restart it.");
            var problem = Warn(ProblemType.TagMissing, $"{untagged.Name} gets no allocations, because it {untagged.Reason}. {advice}");
            problem.Peer = new() { Id = id, Name = peers.FirstOrDefault(peer => peer.Id == id)?.Name ?? string.Empty };
            yield return problem;
        }

        var tags = trusted.SelectMany(static peer => peer.Tags).ToList();
        var values = tags.GroupBy(static tag => tag.Key, static tag => $"{tag.Key}={tag.Value}").SelectMany(ListSpellings);
        if (ListSpellings(tags.Select(static tag => tag.Key)).Concat(values).Take(MaxListed).ToList() is [_, ..] alike)
        {
            const string Effect = "Placement rules take them for different tags, so spell them alike on all peers.";
            yield return Warn(ProblemType.TagsDifferInCase, $"Tags differ only in case: {string.Join("; ", alike)}. {Effect}");
        }
    }

    private static IEnumerable<string> ListSpellings(IEnumerable<string> texts) => texts.Distinct().Order(StringComparer.Ordinal)
        .GroupBy(static text => text, StringComparer.OrdinalIgnoreCase)
        .Where(static spellings => spellings.Count() > 1)
        .Select(static spellings => string.Join(" and ", spellings));

    private static Problem Warn(ProblemType type, string message) => new() { Type = type, Severity = Verdict.Warning, Message = message };
}
