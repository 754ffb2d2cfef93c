using Cluster.Web.Checks;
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
    public async Task A_fault_is_named_with_its_file_and_line(string entry, bool isError, string text)
    {
        var finding = Assert.Single(await CheckAsync(SiteStyle.Web, "index.html", "page.html", entry));
        Assert.StartsWith(text, finding.ToString());
        Assert.Equal(isError, finding.IsError);
    }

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
