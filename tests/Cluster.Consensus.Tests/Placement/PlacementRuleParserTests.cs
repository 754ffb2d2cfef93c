using System.Text;
using Cluster.Consensus.Allocation;
using Cluster.Fuzzing;
using Cluster.Model;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

public sealed class PlacementRuleParserTests
{
    /// <summary>A bar separates the two parts of a rule.</summary>
    private static readonly byte[][] Corpus = [[.. "region=eu, tier = ssd|org,rack"u8], [.. "none|org"u8], [.. "land=Ö|none"u8]];

    [Fact]
    public void Fuzzed_rules_are_explained_or_admit_no_unknown_peer() => FuzzRunner.Run(Fuzz, Corpus, iterations: 5_000, seed: 1);

    [Fact, Trait("Category", "Long"), Trait("Category", "Slow")]
    public void Many_fuzzed_rules_are_explained_or_admit_no_unknown_peer() =>
        FuzzRunner.Run(Fuzz, Corpus, iterations: 200_000, seed: Random.Shared.Next());

    [Fact]
    public void Any_text_is_either_explained_or_a_rule_that_admits_no_unknown_peer()
    {
        var random = new Random(1);
        for (var i = 0; i < 20_000; i++)
            Check(random.GetString("ab=, !\n", random.Next(8)), random.GetString("ab=, ", random.Next(3)));
    }

    [Fact]
    public void A_rule_admits_exactly_the_peers_that_meet_all_its_conditions()
    {
        var random = new Random(1);
        string[] names = ["region", "org", "étage", "data center"];
        for (var i = 0; i < 5_000; i++)
        {
            var (wanted, candidate, holder) = (DrawTags(), DrawTags(), DrawTags());
            var (only, onePer) = (DrawNames(), DrawNames());
            var metadata = ToMetadata(Join(only.Select(name => Pad(name) + "=" + Pad(wanted[name]))), Join(onePer.Select(Pad)));
            Assert.True(PlacementRule.TryParse(
                metadata, (peer, name) => new((peer == Id(1) ? candidate : holder)[name], IsCurrent: true), out var rule, out _));
            var meetsAll = only.All(name => candidate[name] == wanted[name]) && onePer.All(name => candidate[name] != holder[name]);
            Assert.Equal(meetsAll, rule.Admits(Id(1), [Id(2)]));
        }

        Dictionary<string, string> DrawTags() => names.ToDictionary(name => name, _ => random.GetString("aA", 1));
        string[] DrawNames() => Array.FindAll(names, _ => random.Next(3) == 0);
        string Pad(string word) => random.GetString(" \t", random.Next(2)) + word + random.GetString(" \r\n", random.Next(2));
        static string Join(IEnumerable<string> conditions) => string.Join(',', conditions.DefaultIfEmpty(PlacementKeys.None));
    }

    private static void Fuzz(ReadOnlySpan<byte> input)
    {
        var parts = Encoding.UTF8.GetString(input).Split('|', 2);
        Check(parts[0], parts is [_, var onePer] ? onePer : PlacementKeys.None);
    }

    private static void Check(string only, string onePer)
    {
        var isValid = PlacementRule.TryParse(ToMetadata(only, onePer), static (_, _) => default, out var rule, out var error);
        Assert.Equal(isValid, error.Length == 0);
        Assert.Equal(!isValid || (only, onePer) is (PlacementKeys.None, PlacementKeys.None), rule.Admits(Id(1), []));
        Assert.Empty(rule.FindMisplaced([Id(1), Id(2)]));
    }

    private static Metadata ToMetadata(string only, string onePer) =>
        Metadata.From(new Dictionary<string, string> { [PlacementKeys.Only] = only, [PlacementKeys.OnePer] = onePer });
}
