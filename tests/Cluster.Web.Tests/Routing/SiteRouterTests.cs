using System.Text;
using Cluster.Fuzzing;
using Cluster.Web.Routing;

namespace Cluster.Web.Tests.Routing;

public sealed class SiteRouterTests
{
    private static readonly string[] Files =
    [
        "index.html", "about.html", "both.html", "both/index.html", "guide/index.html", "guide/start.html", "guide/404.html", "plain",
        "bare/a.txt", "404.html", "ä b.txt", "1.0/index.html", "latest->1.0", "guide/up->../about.html", "out->../other", "abs->/plain",
        "loop->loop", "rules->_redirects", "closed/page.html",
    ];

    [Theory]
    [InlineData("/", "200 /index.html")]
    [InlineData("/about", "200 /about.html")]
    [InlineData("/about.html", "200 /about.html")]
    [InlineData("/about/?a=1;b", "301 /about?a=1;b")]
    [InlineData("/guide?q=a%20b", "301 /guide/?q=a%20b")]
    [InlineData("/both", "200 /both.html")]
    [InlineData("/both/", "200 /both/index.html")]
    [InlineData("/plain", "200 /plain")]
    [InlineData("/%C3%A4%20b.txt", "200 /%C3%A4%20b.txt")]
    [InlineData("/bare/", "404 /404.html")]
    [InlineData("/plain/x", "404 /404.html")]
    [InlineData("/guide/a/b", "404 /guide/404.html")]
    [InlineData("/latest", "301 /latest/")]
    [InlineData("/latest/", "200 /1.0/index.html")]
    [InlineData("/guide/up", "200 /about.html")]
    [InlineData("/out", "404 /404.html")]
    [InlineData("/abs", "404 /404.html")]
    [InlineData("/loop", "404 /404.html")]
    [InlineData("/_redirects", "404 /404.html")]
    [InlineData("/rules", "404 /404.html")]
    public void The_style_web_answers_as_a_static_host(string target, string expected) =>
        Assert.Equal(expected, new FakeSite([.. Files, "_redirects=# none"]).Describe(SiteStyle.Web, target));

    [Theory]
    [InlineData("/", "200 /index.html")]
    [InlineData("/about", "404")]
    [InlineData("/bare?a=1;b", "301 /bare/?a=1;b")]
    [InlineData("/bare/", "list /bare/")]
    [InlineData("/plain/", "200 /plain")]
    [InlineData("/latest", "200 /latest")]
    [InlineData("/latest/index.html", "404")]
    public void The_style_ipfs_answers_as_the_specifications_say(string target, string expected) =>
        Assert.Equal(expected, new FakeSite(Files).Describe(SiteStyle.Ipfs, target));

    [Theory]
    [InlineData(SiteStyle.Web, "/* /index.html 200", "/app/route", "200 /index.html")]
    [InlineData(SiteStyle.Web, "/* /index.html 200", "/bare/", "200 /index.html")]
    [InlineData(SiteStyle.Web, "/* /index.html 200", "/about", "200 /about.html")]
    [InlineData(SiteStyle.Web, "/about /guide/start 200!", "/about", "200 /guide/start.html")]
    [InlineData(SiteStyle.Web, "/closed/* /absent 403!", "/closed/page", "403")]
    [InlineData(SiteStyle.Web, "/closed/* /absent 404!", "/closed/page", "404 /404.html")]
    [InlineData(SiteStyle.Web, "/a /b 200\n/b /about 200", "/a", "404 /404.html")]
    [InlineData(SiteStyle.Web, "nonsense\n/old /about 302", "/old?x=1", "302 /about?x=1")]
    [InlineData(SiteStyle.Web, "/a/* /../:splat 200", "/a/plain", "404 /404.html")]
    [InlineData(SiteStyle.Ipfs, "nonsense\n/old /about 302", "/old", "500")]
    [InlineData(SiteStyle.Ipfs, "nonsense", "/plain", "200 /plain")]
    [InlineData(SiteStyle.Ipfs, "/* /guide 200", "/absent", "200 /guide/index.html")]
    [InlineData(SiteStyle.Ipfs, "/* /404.html 410", "/absent", "410 /404.html")]
    [InlineData(SiteStyle.Ipfs, "/a/* /../:splat 410", "/a/plain", "404")]
    public void A_rule_applies_as_its_style_says(SiteStyle style, string rules, string target, string expected) =>
        Assert.Equal(expected, new FakeSite([.. Files, $"_redirects={rules}"]).Describe(style, target));

    [Fact]
    public void No_rule_applies_to_a_link_by_path() =>
        Assert.Equal("404", new FakeSite("_redirects=/a /b").Describe(SiteStyle.Ipfs, "/a", appliesRules: false));

    [Theory]
    [InlineData("/assets/a.js", "Cache-Control: immutable|X-Asset: 1")]
    [InlineData("/assets/missing.js", "X-Asset: 1")]
    public void The_fallback_for_a_missing_asset_is_not_cached_like_an_asset(string target, string expected)
    {
        var site = new FakeSite(
            "index.html", "assets/a.js", "_redirects=/* /index.html 200", "_headers=/assets/*\n Cache-Control: immutable\n X-Asset: 1");

        Assert.Equal(expected, string.Join('|', site.Route(SiteStyle.Web, target).Headers.Select(set => $"{set.Name}: {set.Value}")));
    }

    [Theory]
    [InlineData(SiteStyle.Ipfs, "index.html", "/")]
    [InlineData(SiteStyle.Ipfs, "closed", "/c/x")]
    [InlineData(SiteStyle.Ipfs, "_redirects", "/c/x")]
    [InlineData(SiteStyle.Web, "1.0", "/latest/")]
    [InlineData(SiteStyle.Web, "about.html", "/about")]
    [InlineData(SiteStyle.Web, "404.html", "/absent")]
    public void A_denial_holds_on_every_way_to_a_file(SiteStyle style, string denied, string target)
    {
        var site = new FakeSite([.. Files, "_redirects=/c/* /closed/page.html 404"]);
        Assert.NotEqual("410", site.Describe(style, target));

        site.Denied.Add(site.Paths[denied]);

        Assert.Equal("410", site.Describe(style, target));
    }

    [Fact]
    public void A_path_through_too_many_blocks_is_refused()
    {
        var path = string.Concat(Enumerable.Repeat("a/", SiteRouter.MaxBlocks)) + "file";
        Assert.Equal("400", new FakeSite(path).Describe(SiteStyle.Ipfs, "/" + path));
    }

    [Theory]
    [InlineData("/a//b/", "/a/b/")]
    [InlineData("//other.example/", "/other.example/")]
    [InlineData("/a%2Fb%3f%23%5c", "/a/b%3F%23%5C")]
    [InlineData("/%252e%252e/...", "/%252e%252e/...")]
    [InlineData("/Portugal%252C+España=Ib%20", "/Portugal%252C+Espa%C3%B1a=Ib%20")]
    [InlineData("/a/%2e%2E/b", null)]
    [InlineData("/a%2f.", "/a/")]
    [InlineData("/./Packages", "/Packages")]
    [InlineData("/a/%2e/./.b.", "/a/.b.")]
    [InlineData("/./..", null)]
    [InlineData("/a%00", null)]
    [InlineData("/a%2", null)]
    [InlineData("/a% 1", null)]
    public void A_path_has_one_spelling_and_no_dot_segment(string raw, string? expected) => Assert.Equal(expected, UrlPath.Normalize(raw));

    [Fact]
    public void No_answer_leaves_the_root_passes_a_denial_or_depends_on_the_cache()
    {
        string[] corpus =
        [
            "/a/closed/page.html|/a/* /../:splat 404\n/a/* /:splat 200|closed", "/link/page|/* /link/:splat 200!|guide/../closed",
            "/link?a=b|/link a=:x /guide/:x 302|guide/up", "/x/%2e%2e/%ff//|/x/* //:splat 301|../..", "/guide/x|/:a/:b /:a 410|link",
        ];
        FuzzRunner.Run(CheckAnswers, [.. corpus.Select(Encoding.UTF8.GetBytes)], 3000, 1);
    }

    /// <summary>Reads the input as a target, a file of rules, and the target of a symbolic link.</summary>
    private static void CheckAnswers(ReadOnlySpan<byte> data)
    {
        var parts = (Encoding.UTF8.GetString(data) + "||").Split('|');
        var target = parts[0].Split('?', 2);
        if (UrlPath.Normalize(target[0]) is not { } path)
            return;
        Assert.Equal(path, UrlPath.FromText(UrlPath.ToText(path)));
        Assert.Matches(@"^/[A-Za-z0-9%/$&+,:;=@_.~-]*\z", path);
        Assert.DoesNotMatch(@"//|/\.\.?(/|\z)|\0", Uri.UnescapeDataString(path));
        target[0] = path;
        var site = new FakeSite([.. Files, $"_redirects={parts[1]}", $"link->{parts[2]}"]);
        site.Denied.Add(site.Paths["closed"]);
        foreach (var style in Enum.GetValues<SiteStyle>())
        {
            site.Forget();
            var route = site.Route(style, string.Join('?', target));
            var cold = site.Describe(style, string.Join('?', target));
            foreach (var other in site.Paths.Keys)
                site.Route(style, UrlPath.FromText("/" + other)!);

            Assert.Equal(cold, site.Describe(style, string.Join('?', target)));
            Assert.All(route.Blocks, block => Assert.Contains(block, site.Paths.Values.Except(site.Denied)));
            Assert.DoesNotContain(site.Paths["closed/page.html"], route.Blocks);
            if (route is FileRoute file)
                Assert.Equal(site.Paths[UrlPath.ToText(file.File.Path)[1..]], Assert.Single(route.Blocks, cid => cid == file.File.Cid));
            if (route is RedirectRoute redirect)
                Assert.Matches(@"^[!-~]+\z", redirect.Location);
        }
    }
}
