using System.Text;
using Cluster.Fuzzing;
using Cluster.Web.Checks;
using Cluster.Web.Routing;
using Cluster.Web.Tests.Routing;
using Ipld;

namespace Cluster.Web.Tests.Checks;

public sealed class SiteCheckTests
{
    [Fact]
    public async Task A_site_as_generators_write_it_has_no_findings() => Assert.Empty(await CheckAsync(
        SiteStyle.Web,
        "index.html",
        "404.html",
        "guide/start.html",
        "1.0/index.html",
        "latest->1.0",
        "_headers=/*\n  X-Frame-Options: DENY",
        "_redirects=/old /guide/start\n/1.0 /1.0/ 301!\n/v/* /latest/:splat\n/out https://example.net/\n/app/* /index.html 200"));

    [Theory]
    [InlineData("_redirects=\n/ /de 302 Language=de", true, "_redirects:2: the condition Language is not supported")]
    [InlineData("_headers=/*\n  Basic-Auth: a:b", true, "_headers:2: the header Basic-Auth is not supported")]
    [InlineData("_redirects/_redirects", true, "_redirects: this must be a file")]
    [InlineData("_headers->.", true, "_headers: this must be a file")]
    [InlineData("_redirects=/a /gone", false, "_redirects:1: the target /gone does not exist")]
    [InlineData("_redirects=/* /app.html 200", false, "_redirects:1: the target /app.html does not exist")]
    [InlineData("_redirects=/a /../b 404", false, "_redirects:1: the target lies outside the site")]
    [InlineData("_redirects=/a /a", false, "_redirects:1: /a redirects to itself")]
    [InlineData("_redirects=/page /page/ 301!", false, "_redirects:1: /page redirects to itself")]
    [InlineData("_redirects=/a/* /a/:splat/:splat", false, "_redirects:1: /a/x redirects to itself")]
    [InlineData("_redirects=https://other.example/* /", false, "_redirects:1: the rule has no effect until other.example")]
    [InlineData("a/b/link->/etc/passwd", false, "a/b/link: the symbolic link answers 404")]
    [InlineData("loop\u001b->loop\u001b", false, "loop?: the symbolic link answers 404")]
    [InlineData("a/b.html=\n<a href='../Page.html?x#y'><a href=/Page.html>", false, "a/b.html:2: the link to /Page.html does not find")]
    [InlineData("a/b.html=<base href=\"/\"><A HREF=PAGE>", false, "a/b.html:1: the link to /PAGE does not find /page.html")]
    [InlineData("é.html=<img srcset=\"a.png 1x, %C3%89.html 2x\">", false, "é.html:1: the link to /É.html does not find /é.html")]
    [InlineData("a.css=@import url( 'A.css' );", false, "a.css:1: the link to /A.css does not find /a.css")]
    [InlineData("netlify.toml=\uFEFF[[headers]]\r\nfor = '/*'", false, "netlify.toml: its rules have no effect")]
    [InlineData("vercel.json={\"rewrites\": [\n{}]}", false, "vercel.json: its rules have no effect")]
    [InlineData("_headers=/index.html\n  X-A: b", false, "_headers:1: the rule for /index.html does not apply to /.")]
    [InlineData("_headers=/*.html\n  X-A: b", false, "_headers:1: the rule for /index.html does not apply to /.")]
    [InlineData("_redirects=/index.html /page 302!", false, "_redirects:1: the rule for /index.html does not apply to /.")]
    public async Task A_fault_is_named_with_its_file_and_line(string entry, bool isError, string text)
    {
        var finding = Assert.Single(await CheckAsync(SiteStyle.Web, "index.html", "page.html", entry));
        Assert.StartsWith(text, finding.ToString());
        Assert.Equal(isError, finding.IsError);
    }

    [Theory]
    [InlineData("a.html=<a href=/page><a href=/gone><a href=//example.net/Page.html><a href=mailto:Page>")]
    [InlineData("a.html=<a href=Page.html><a href=page.html>", "Page.html")]
    [InlineData("a.html=<a href=/Page>", "_redirects=/Page /page")]
    [InlineData("netlify.toml=[build]\n# [[redirects]]", "vercel.json={\"headers\": []}")]
    [InlineData("_headers=/index.html\n  X-A: b\n/\n  X-A: b", "_redirects=/index.html / 301!")]
    public async Task What_works_as_on_other_hosts_gets_no_warning(params string[] entries) =>
        Assert.Empty(await CheckAsync(SiteStyle.Web, ["index.html", "page.html", .. entries]));

    [Fact]
    public async Task A_fallback_page_does_not_hide_a_link_in_the_wrong_letter_case() =>
        Assert.Single(await CheckAsync(SiteStyle.Web, "index.html=<script src=App.js>", "app.js", "_redirects=/* /index.html 200"));

    [Fact]
    public void Fuzzed_pages_give_only_normalized_paths() => FuzzRunner.Run(
        data => Assert.All(
            PageLinks.Find("/a/b.html", Encoding.UTF8.GetString(data)), link => Assert.Equal(UrlPath.Normalize(link.Path), link.Path)),
        [
            [.. "<base href='/é/'><a href=\"../%41&amp;?x\"> srcset='a 1x,//b:1/c 2x' url(http://[::1]/)"u8],
            [.. @"<base href=file:///c:/a> src=\\a\b <base href=mailto:a@b> src=//é src=c|\a src=http:a src=/&#xD800;"u8],
        ],
        10_000,
        34);

    [Fact]
    public async Task The_style_ipfs_warns_of_what_only_the_style_web_can_do()
    {
        var findings = await CheckAsync(SiteStyle.Ipfs, "page.html", "link->page.html", "_headers=/*", "_redirects=/old /page");
        Assert.Equal(["_headers", "index.html", "_redirects", "link"], findings.Select(finding => finding.File));
        Assert.DoesNotContain(findings, finding => finding.IsError);
    }

    [Fact]
    public async Task A_front_page_is_missed_unless_a_rule_answers_for_it()
    {
        Assert.Equal("index.html", Assert.Single(await CheckAsync(SiteStyle.Web, "en/index.html", "404.html")).File);
        Assert.Empty(await CheckAsync(SiteStyle.Web, "en/index.html", "_redirects=/ /en/"));
    }

    [Fact]
    public async Task The_search_for_links_ends_in_a_directory_that_repeats_itself_without_end()
    {
        var blocks = new Dictionary<Cid, byte[]>();
        var root = default(Cid);
        for (var depth = 0; depth < 40; depth++)
        {
            DagPbLink[] links = depth == 0 ? [] : [new(root, "a", 0), new(root, "b", 0)];
            var block = DagPbNode.Encode(links, new UnixFsNode { Type = UnixFsType.Directory }.Encode());
            blocks[root = CidPrefix.V1.Sum(Multicodec.DagPb, block)] = block;
        }

        var findings = await CheckAsync(new SiteCheck(root, SiteStyle.Web, (cid, _) => Task.FromResult(blocks[cid])));
        Assert.Contains("the search for unusable symbolic links has ended", findings[^1].Text);
    }

    [Fact]
    public async Task A_rule_file_that_cannot_be_read_is_no_verdict()
    {
        var site = new FakeSite("_redirects=/a /b");
        var check = new SiteCheck(site.Root, SiteStyle.Web, (cid, _) => cid == site.Root ? site.ReadAsync(cid) : throw new IOException());
        await Assert.ThrowsAsync<IOException>(() => check.CheckRulesAsync(default));
    }

    private static Task<IReadOnlyList<Finding>> CheckAsync(SiteStyle style, params string[] entries)
    {
        var site = new FakeSite(entries);
        return CheckAsync(new SiteCheck(site.Root, style, (cid, _) => site.ReadAsync(cid)));
    }

    private static async Task<IReadOnlyList<Finding>> CheckAsync(SiteCheck check)
    {
        await check.CheckRulesAsync(default);
        await check.CheckContentAsync(host => host == "example.org", default);
        return check.Findings.Kept;
    }
}
