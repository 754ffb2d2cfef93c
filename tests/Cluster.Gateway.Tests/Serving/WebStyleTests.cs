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
        var requests = content.First.Requests.Count;
        var lookups = content.Serving.Lookups;

        Assert.All(pages, page => Assert.Equal($"200 {Script}", page));
        Assert.Equal($"200 {Script}", await content.ReadAsync("/guide/", Host));
        Assert.Equal((requests, lookups), (content.First.Requests.Count, content.Serving.Lookups));
        Assert.InRange(requests, 5, 15);
    }

    [Theory]
    [InlineData("a.html=same|_headers=/*\n  Content-Security-Policy: default-src 'none'")]
    [InlineData("a.html=same|_headers=/*\n  ! Cache-Control")]
    [InlineData("404.html=same")]
    [InlineData("b.txt=same|_redirects=/a /b.txt 200")]
    public async Task The_tag_changes_with_the_headers_the_status_and_the_type(string before)
    {
        await using var content = await StartAsync(before.Split('|'));
        using var stored = await content.GetAsync("/a", Host);

        content.AddSite("a.html=same");
        content.Holders.ForgetLocations();

        Assert.StartsWith($"\"{content.Stored.Paths["a.html"]}.", stored.GetHeader("ETag"));
        Assert.Equal("200 same", await content.ReadAsync("/a", Host, $"If-None-Match: {stored.GetHeader("ETag")}"));
    }

    [Theory]
    [InlineData("/old.js", "", "200 old")]
    [InlineData("/old.js", "/* /index.html 200", "200 old")]
    [InlineData("/old.js", "/old.js /both.js 200", "200 new")]
    [InlineData("/old.js", "/old.js /index.html 410", "410 front")]
    [InlineData("/old.js", "/* /index.html 404!", "404 front")]
    [InlineData("/both.js", "", "200 new")]
    [InlineData("/never.js", "", "404 ")]
    [InlineData("/page.html", "", "404 ")]
    [InlineData("/page", "", "404 ")]
    [InlineData("/denied.js", "", "404 ")]
    [InlineData("/robots.txt", "", "404 ")]
    [InlineData("/%2Eenv", "", "404 ")]
    public async Task Only_an_asset_that_the_site_lacks_comes_from_an_earlier_version(string path, string rule, string expected)
    {
        await using var content = await StartAsync(
            "old.js=old", "both.js=old", "page.html=page", "denied.js=denied", "robots.txt=a", ".env=b", "_redirects=/* /page.html 200");
        content.Serving.EarlierRoots.Add(content.Serving.Sites["docs"]);
        content.Serving.EarlierRoots.Insert(0, content.AddSite("index.html=between"));
        content.Serving.Denied.Add(content.Stored.Paths["denied.js"]);
        content.AddSite("index.html=front", "both.js=new", $"_redirects={rule}");

        Assert.StartsWith(expected, await content.ReadAsync(path, Host));
        Assert.NotEqual("200 old", await content.ReadAsync(path, Host, "Sec-Fetch-Dest: document"));
    }

    [Theory]
    [InlineData("a.mjs a.CSS a.woff2 a.ttf a.wasm", "200 old")]
    [InlineData("salaries.csv contract.pdf dump.sql credentials.json a.js.map photo.png a.svg .hidden.js", "404 ")]
    public async Task Only_scripts_styles_fonts_and_WebAssembly_outlive_their_version(string names, string expected)
    {
        await using var content = await StartAsync([.. names.Split(' ').Select(static name => $"{name}=old")]);
        content.Serving.EarlierRoots.Add(content.Serving.Sites["docs"]);
        content.AddSite("index.html=front");

        foreach (var name in names.Split(' '))
            Assert.StartsWith(expected, await content.ReadAsync($"/{name}", Host));
    }

    [Fact]
    public async Task A_file_with_its_own_encoding_is_sent_as_it_is_and_an_error_page_without_it()
    {
        await using var content = await StartAsync($"a.js={Script}", "404.html=sorry", "_headers=/*.js\n  Content-Encoding: gzip");

        using var found = await content.GetAsync("/a.js", Host, "Accept-Encoding: br, gzip");
        using var missing = await content.GetAsync("/b.js", Host, "Accept-Encoding: br, gzip");

        Assert.Equal(("gzip", Script), (found.GetHeader("Content-Encoding"), await found.Content.ReadAsStringAsync()));
        Assert.Equal("", missing.GetHeader("Content-Encoding"));
    }

    [Theory]
    [InlineData("a.TS", "video/mp2t")]
    [InlineData("a.css", "text/css; charset=utf-8")]
    [InlineData("a.wasm", "application/wasm")]
    [InlineData("a.unknown", "application/octet-stream")]
    public async Task The_extension_alone_decides_the_type(string name, string type)
    {
        await using var content = await StartAsync($"{name}=<html>");

        using var response = await content.GetAsync($"/{name}", Host);

        Assert.Equal(type, response.GetHeader("Content-Type"));
    }

    private static async Task<ContentFixture> StartAsync(params string[] files)
    {
        var content = await ContentFixture.StartAsync(cacheBytes: 1 << 20);
        content.Serving.HasWebStyle = true;
        content.AddSite(files);
        return content;
    }
}
