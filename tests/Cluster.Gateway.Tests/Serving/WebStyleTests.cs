using System.IO.Compression;
using Cluster.Gateway.Content.Responses;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Tests of the responses for sites in the style <c>web</c>. The router's decisions have tests of their own.</summary>
public sealed class WebStyleTests
{
    private const string Host = "Host: docs.example.net";

    private static readonly string Script = string.Concat(Enumerable.Range(0, 8000).Select(number => $"f({number});"));

    [Theory]
    [InlineData("gzip, deflate, br", "br")]
    [InlineData("br;q=0, GZIP;q=0.5", "gzip")]
    [InlineData("identity", "")]
    public async Task Text_is_compressed_with_a_tag_for_each_form(string accepted, string coding)
    {
        await using var content = await StartAsync($"app.js={Script}");
        var tag = $"\"{content.Stored.Paths["app.js"]}{(coding == "" ? "" : "." + coding)}\"";

        using var response = await content.GetAsync("/app.js", Host, $"Accept-Encoding: {accepted}");

        var body = await response.Content.ReadAsStreamAsync();
        using var text = new StreamReader(coding switch
        {
            "br" => new BrotliStream(body, CompressionMode.Decompress),
            "gzip" => new GZipStream(body, CompressionMode.Decompress),
            _ => body,
        });
        Assert.Equal(Script, await text.ReadToEndAsync());
        Assert.Equal([coding, tag, "Accept-Encoding"], ((string[])["Content-Encoding", "ETag", "Vary"]).Select(response.GetHeader));
        Assert.Equal("304 ", await content.ReadAsync("/app.js", Host, $"Accept-Encoding: {accepted}", $"If-None-Match: {tag}"));
        Assert.Equal("206 f(0)", await content.ReadAsync("/app.js", Host, $"Accept-Encoding: {accepted}", "Range: bytes=0-3"));
    }

    [Fact]
    public async Task A_page_has_a_character_set_and_the_headers_of_its_site_whatever_the_reader_asks_for()
    {
        await using var content = await StartAsync("about.html=Grüße", "_headers=/*\n  X-Frame-Options: DENY\n  ! Cache-Control");

        using var response = await content.GetAsync("/about?format=raw&filename=a.pdf", Host, "Accept: application/vnd.ipld.car");

        Assert.Equal("Grüße", await response.Content.ReadAsStringAsync());
        string[] names = ["Content-Type", "X-Frame-Options", "Cache-Control", "Content-Disposition", "X-Robots-Tag"];
        Assert.Equal(["text/html; charset=utf-8", "DENY", "", "", ""], names.Select(response.GetHeader));
    }

    [Fact]
    public async Task An_error_page_ignores_conditions_and_a_bad_range_is_not_cached()
    {
        await using var content = await StartAsync("404.html=sorry", "a.txt=a", "_headers=/*\n  Cache-Control: max-age=999");

        using var response = await content.GetAsync("/a.txt", Host, "Range: bytes=5-");

        Assert.Equal((416, "no-store"), ((int)response.StatusCode, response.GetHeader("Cache-Control")));
        Assert.Equal("404 sorry", await content.ReadAsync("/absent", Host, "If-None-Match: *", "Range: bytes=0-1"));
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/old")]
    [InlineData("/absent")]
    public async Task The_host_of_a_version_is_hidden_from_search_engines(string path)
    {
        await using var content = await StartAsync("index.html=front", "_redirects=/old /", "_headers=/*\n  X-Robots-Tag: all");
        content.Serving.Sites["docs--abc"] = content.Serving.Sites["docs"];

        using var response = await content.GetAsync(path, "Host: docs--abc.example.net");

        Assert.Equal("noindex", response.GetHeader("X-Robots-Tag"));
    }

    [Fact]
    public async Task A_link_by_path_to_such_a_site_has_the_style_ipfs()
    {
        await using var content = await StartAsync("about.html=about");
        content.Serving.Sites["docs.example.org"] = content.Serving.Sites["docs"];

        Assert.StartsWith("404 ", await content.ReadAsync("/ipns/docs.example.org/about"));
    }

    [Fact]
    public async Task Concurrent_readers_share_each_read_and_a_hot_page_needs_no_other_process()
    {
        await using var content = await StartAsync($"guide/index.html={Script}", "_redirects=/old /guide/");

        var pages = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => content.ReadAsync("/guide/", Host)));
        var (requests, lookups) = (content.First.Requests.Count, content.Serving.Lookups);

        Assert.All(pages, page => Assert.Equal($"200 {Script}", page));
        Assert.Equal($"200 {Script}", await content.ReadAsync("/guide/", Host));
        Assert.Equal((requests, lookups), (content.First.Requests.Count, content.Serving.Lookups));
        Assert.InRange(requests, 5, 15);
    }

    private static async Task<ContentFixture> StartAsync(params string[] files)
    {
        var content = await ContentFixture.StartAsync(cacheBytes: 1 << 20);
        content.Serving.HasWebStyle = true;
        content.AddSite(files);
        return content;
    }
}
