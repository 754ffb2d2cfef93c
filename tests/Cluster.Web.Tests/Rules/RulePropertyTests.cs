using System.Text;
using System.Text.RegularExpressions;
using Cluster.Fuzzing;
using Cluster.Fuzzing.WebTargets;
using Cluster.Web.Rules;

namespace Cluster.Web.Tests.Rules;

public sealed class RulePropertyTests
{
    private static readonly byte[][] Redirects =
    [
        "/old /new?a=b#c 301\n/p/:a/:b /q/:b/:a 302\n/s/* /:splat\n/e/* /a/../:splat 404\n"u8.ToArray(),
        "/i id=:id /j/:id 200! # note\nhttps://example.org/*.php https://example.net/:splat\n/ /de 302 Country=de\n"u8.ToArray(),
    ];

    private static readonly byte[][] Headers =
        ["/*\n  A: b\n  A: c\n  Cache-Control: d\n/a/:b\n  ! A\nhttps://example.org/*\n"u8.ToArray()];

    [Fact]
    public void Any_bytes_give_safe_rules_and_findings() => Fuzz(3_000, seed: 1);

    [Fact]
    [Trait("Category", "Long")]
    public void Many_more_bytes_give_safe_rules_and_findings() => Fuzz(300_000, Random.Shared.Next());

    [Fact]
    public void The_first_rule_that_a_regular_expression_would_match_applies()
    {
        var random = new Random(1);
        for (var round = 0; round < 200; round++)
        {
            var patterns = Enumerable.Range(0, 6)
                .Select(_ => RandomPath(random, "a", "b", ":p") + (random.Next(3) == 0 ? "/*" : "")).ToArray();
            var text = string.Concat(patterns.Select(pattern => $"{pattern} /target 200\n"));
            var path = RandomPath(random, "a", "b", "c");
            foreach (var (style, star) in new[] { (SiteStyle.Web, "(/.*)?"), (SiteStyle.Ipfs, "/.+") })
            {
                var first = Array.FindIndex(patterns, p => Regex.IsMatch(path, $"^{p.Replace(":p", "[^/]+").Replace("/*", star)}$"));
                Assert.Equal(first + 1, RedirectRules.Parse(Encoding.UTF8.GetBytes(text), style).Match("", path, "")?.Line ?? 0);
            }
        }
    }

    [Fact]
    public void A_redirect_carries_any_path_to_the_same_host_unchanged()
    {
        var random = new Random(2);
        var rules = RedirectRules.Parse("/old/* /:splat"u8, SiteStyle.Web);
        for (var round = 0; round < 500; round++)
        {
            var path = RandomPath(random, "", "\\", "a b", "%41", "é", "?", "#", "\r\n", "@example.net", ":splat");
            var location = Assert.IsType<RuleMatch.Redirect>(rules.Match("example.org", "/old" + path, "")).Location;
            Assert.Equal("example.org", new Uri(new Uri("https://example.org/"), location).Host);
            Assert.Equal("/" + path.TrimStart('/'), Uri.UnescapeDataString(location));
        }
    }

    [Fact]
    public void Files_mean_the_same_however_an_editor_saved_them()
    {
        Encoding[] encodings = [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode];
        var forms =
            from encoding in encodings
            from mark in new[] { "", "\uFEFF" }
            where mark.Length > 0 || encoding == Encoding.UTF8
            from newline in new[] { "\n", "\r\n", "\r", " \t\r\n" }
            from space in new[] { " ", "\t", "\u00A0" }
            from end in new[] { "", newline, newline + "\u001A" }
            select (Func<string, byte[]>)(text => encoding.GetBytes(mark + text.Replace(" ", space).Replace("\n", newline) + end));
        foreach (var save in forms)
        {
            var redirects = RedirectRules.Parse(save("# Grüße\n\n/café /new 302"), SiteStyle.Web);
            var headers = HeaderRules.Parse(save("/café\n  A: b"));
            Assert.Equal(0, redirects.Findings.Count + headers.Findings.Count);
            Assert.Equal(new RuleMatch.Redirect(3, 302, false, "/new"), redirects.Match("", "/café", ""));
            Assert.Equal([new HeaderChange("A", "b")], headers.Match("", "/café"));
        }
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void A_file_in_UTF_16_without_a_byte_order_mark_is_refused_for_its_encoding(string name)
    {
        var content = Encoding.GetEncoding(name).GetBytes("/a /b\n/c /d\n");
        FindingList[] findings =
        [
            RedirectRules.Parse(content, SiteStyle.Web).Findings, RedirectRules.Parse(content, SiteStyle.Ipfs).Findings,
            HeaderRules.Parse(content).Findings,
        ];
        Assert.All(findings, static list => Assert.True(list.HasErrors));
        Assert.All(findings.SelectMany(static list => list.Kept), static finding => Assert.Contains("not UTF-8", finding.ToString()));
    }

    [Fact]
    public void Another_encoding_is_named_in_a_rule_and_ignored_in_a_comment()
    {
        var rules = RedirectRules.Parse(Encoding.Latin1.GetBytes("# Grüße\n/a /b # Grüße\n/café /new"), SiteStyle.Web);
        Assert.StartsWith("_redirects:3: the line has bytes that are not UTF-8", Assert.Single(rules.Findings.Kept).ToString());
    }

    private static string RandomPath(Random random, params string[] segments) =>
        "/" + string.Join('/', random.GetItems(segments, random.Next(1, 4)));

    private static void Fuzz(int iterations, int seed)
    {
        FuzzRunner.Run(RedirectRulesTarget.Fuzz, Redirects, iterations, seed);
        FuzzRunner.Run(HeaderRulesTarget.Fuzz, Headers, iterations, seed);
    }
}
