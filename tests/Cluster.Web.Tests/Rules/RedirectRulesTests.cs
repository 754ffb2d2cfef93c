using System.Text;
using Cluster.Web.Rules;

namespace Cluster.Web.Tests.Rules;

public sealed class RedirectRulesTests
{
    [Theory]
    [InlineData("/old /new", "/old/", "301 /new")]
    [InlineData("/old/ /new 302", "/old", "302 /new")]
    [InlineData("/old /new", "/Old", null)]
    [InlineData("/p/:year/:slug /a/:slug-:year.html", "/p/2020/hi", "301 /a/hi-2020.html")]
    [InlineData("/p/:year/:slug /a", "/p/2020", null)]
    [InlineData("/:id/:idea /:idea/:id", "/a/b", "301 /b/a")]
    [InlineData("/:a/:b /:a/:b/c", "/:b/x", "301 /:b/x/c")]
    [InlineData("/a/* /b/:splat", "/a/x y/ü?q", "301 /b/x%20y/%C3%BC?q")]
    [InlineData("/a/* /:splat", "/a//example.net", "301 /example.net")]
    [InlineData("/a/* /:splat", "/a/\\example.net", "301 /%5Cexample.net")]
    [InlineData("/a/* /find?q=:splat", "/a/x&y=1", "301 /find?q=x%26y%3D1")]
    [InlineData("/a https://example.net:8443/b#top", "/a?x=1;y=%20", "301 https://example.net:8443/b?x=1;y=%20#top")]
    [InlineData("/join /guide/?tab=join&ref=own", "/join?ref=abc", "301 /guide/?tab=join&ref=abc")]
    [InlineData("/* /index.html 200", "/app/7?x", "200 /index.html")]
    [InlineData("/a/* /b/../:splat 404", "/a/c", "404 /c")]
    [InlineData("/a/* /../:splat 410", "/a/c", "410 outside")]
    [InlineData("/a/* /first\n/a/b /second", "/a/b", "301 /first")]
    [InlineData("/a/b /first\n/a/* /second", "/a/b", "301 /first")]
    public void Both_styles_answer_alike(string text, string request, string? answer) =>
        Assert.All(Enum.GetValues<SiteStyle>(), style => Assert.Equal(answer, Answer(text, style, request)));

    [Theory]
    [InlineData("/a/* /b/:splat", "/a", "301 /b/", null)]
    [InlineData("/a/* /b/:splat", "/a/c/", "301 /b/c/", "301 /b/c")]
    [InlineData("/a* /b/:splat", "/abc/d", "301 /b/bc/d", null)]
    [InlineData("/caf%C3%A9 /b", "/café", "301 /b", null)]
    [InlineData("/a /b%20c.html 200", "/a", "200 /b c.html", "200 /b%20c.html")]
    [InlineData("/a /a/", "/a/", null, "301 /a/")]
    public void The_styles_differ_as_Netlify_and_Kubo_do(string text, string request, string? web, string? ipfs) =>
        Assert.Equal((web, ipfs), (Answer(text, SiteStyle.Web, request), Answer(text, SiteStyle.Ipfs, request)));

    [Theory]
    [InlineData("/old /new 301!", "/old", "301! /new")]
    [InlineData("/old /new #moved", "/old", "301 /new")]
    [InlineData("* /index.html 200", "/", "200 /index.html")]
    [InlineData("/*/old /:splat/new", "/a/b/old", "301 /a/b/new")]
    [InlineData("/*/old /:splat/new", "/old", null)]
    [InlineData("/*.php /:splat", "/a/b.php", "301 /a/b")]
    [InlineData("/p/:slug.html /p/:slug/ 308!", "/p/hi.html", "308! /p/hi/")]
    [InlineData("/private/* /no.html 403", "/private/a", "403 /no.html")]
    [InlineData("/item id=:id /items/:id", "/item?from=mail&id=a+b", "301 /items/a%20b?from=mail")]
    [InlineData("/item id=:id /items/:id", "/item", null)]
    [InlineData("/item v=1 /one\n/item v=2 /two", "/item?v=2", "301 /two")]
    [InlineData("/go to=:to /:to", "/go?to=%2F%2Fexample.net%0D%0A", "301 /example.net%0D%0A")]
    [InlineData("/get f=:f /files/:f 200", "/get?f=../../x", "200 outside")]
    [InlineData("https://Example.org/* https://www.example.org/:splat 301!", "/a", "301! https://www.example.org/a")]
    [InlineData("https://old.example.org/* /b", "/a", null)]
    [InlineData("http://example.org/* https://example.org/:splat 301!", "/a?b", null)]
    public void The_style_web_has_the_rules_of_Netlify(string text, string request, string? answer)
    {
        Assert.Equal(answer, Answer(text, SiteStyle.Web, request));
        Assert.Empty(Parse(text, SiteStyle.Web).Findings.Kept);
        Assert.True(Parse(text, SiteStyle.Ipfs).Findings.HasErrors);
    }

    [Theory]
    [InlineData("/admin/* 200! Role=admin", "the condition Role is not supported")]
    [InlineData("/ /de 302 Country=de,at", "the condition Country is not supported")]
    [InlineData("/api/* https://example.net/:splat 200", "proxying to another server")]
    [InlineData("/app/* index.html 200", "the target index.html must begin")]
    [InlineData("/a javascript:alert(1)", "the target javascript:alert(1) must begin")]
    [InlineData("/a/* https://example.net:splat", "https://example.net:splat is not a valid host")]
    [InlineData("/*/* /b", "the path /*/* may have only one")]
    [InlineData("/a /b 500", "the status 500 is not")]
    [InlineData("/a /b \u001b[2J", "the status ?[2J is not")]
    [InlineData("/alone", "this is not a rule")]
    public void An_unusable_line_is_named_and_skipped(string line, string text)
    {
        var file = $"# rules\n\n{line}\n/good /new";
        var finding = Assert.Single(Parse(file, SiteStyle.Web).Findings.Kept);
        Assert.True(finding.IsError);
        Assert.StartsWith("_redirects:3: " + text, finding.ToString());
        Assert.Equal("301 /new", Answer(file, SiteStyle.Web, "/good"));
    }

    [Theory]
    [InlineData("/api/* https://example.net/:splat 200")]
    [InlineData("/a* /b")]
    [InlineData("/a?x=1 /b")]
    [InlineData("\uFEFF/a /b")]
    public void A_doubtful_line_does_not_break_a_site_of_the_style_ipfs(string text) =>
        Assert.False(Assert.Single(Parse(text, SiteStyle.Ipfs).Findings.Kept).IsError);

    [Theory]
    [InlineData("/a{0} /b\n", RuleLimits.MaxRules)]
    [InlineData("/a{0}/* /b\n", RuleLimits.MaxPatternRules)]
    public void The_first_rule_past_a_limit_is_an_error(string line, int limit)
    {
        var findings = Parse(string.Concat(Enumerable.Range(0, limit + 30).Select(i => string.Format(line, i))), SiteStyle.Web).Findings;
        Assert.Equal((limit + 1, true), (findings.Kept[0].Line, findings.HasErrors));
        Assert.Equal((30, FindingList.MaxKept), (findings.Count, findings.Kept.Count));
    }

    [Theory]
    [InlineData(SiteStyle.Ipfs, 64 * 1024)]
    [InlineData(SiteStyle.Web, 512 * 1024)]
    public void A_file_past_the_size_limit_is_an_error(SiteStyle style, int limit)
    {
        Assert.False(Parse("/a /b".PadRight(limit), style).Findings.HasErrors);
        Assert.StartsWith("_redirects: the file is larger", Parse("/a /b".PadRight(limit + 1), style).Findings.Kept[0].ToString());
    }

    private static RedirectRules Parse(string text, SiteStyle style) => RedirectRules.Parse(Encoding.UTF8.GetBytes(text), style);

    private static string? Answer(string text, SiteStyle style, string request)
    {
        var parts = request.Split('?', 2);
        return Parse(text, style).Match("example.org", parts[0], parts.ElementAtOrDefault(1) ?? "") switch
        {
            RuleMatch.Redirect match => $"{match.Status}{(match.IsForced ? "!" : "")} {match.Location}",
            RuleMatch.Rewrite match => $"{match.Status}{(match.IsForced ? "!" : "")} {match.Path ?? "outside"}",
            _ => null,
        };
    }
}
