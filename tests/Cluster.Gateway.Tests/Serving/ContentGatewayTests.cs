using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Responses;
using Cluster.Model.Configuration;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Tests of what the gateway admits, asks its holders for, and passes on.</summary>
public sealed class ContentGatewayTests
{
    private const string RootV1 = "bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi";
    private const string RootV0 = "QmbWqxBEKC3P8tqsKc98xmWNzrzDtRLMiMPL8wBuTGsMnR";
    private const string Link = "/ipfs/ROOT";
    private const string Other = "bafkreifzjut3te2nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e";

    [Theory]
    [InlineData($"/ipfs/{Other}", "", "404 ")]
    [InlineData($"/ipfs/{Other}?format=raw", "", "404 ")]
    [InlineData($"/ipfs/{Other}", "Cache-Control: only-if-cached", "412 ")]
    [InlineData("/", $"Host: {Other}.ipfs.example.net", "404 ")]
    [InlineData($"{Link}/..%2f{Other}", "", "400 the path must")]
    [InlineData($"{Link}/../{Other}", "", "400 the path must")]
    [InlineData("/ipfs/QmInvalid", "", "400 invalid path \"/ipfs/QmInvalid\"")]
    [InlineData("/ipns/example.org", "", "404 no site")]
    [InlineData("/ipfs/?uri=https://example.org", "", "400 ")]
    [InlineData("/ipfs/bafkqabtimvwgy3yk", "", "404 ")]
    [InlineData("/api/v1/pins", "", "404 ")]
    [InlineData("/console", "", "404 ")]
    [InlineData("/hosts?domain=example.org", "", "404 ")]
    public async Task Anything_but_a_pin_is_refused_without_asking_a_holder(string target, string header, string expected)
    {
        await using var content = await ContentFixture.StartAsync();

        Assert.StartsWith(expected, await content.ReadAsync(target, header));
        Assert.Empty(content.First.Requests);
    }

    [Theory]
    [InlineData(ServingVerdict.Denied, "410 ")]
    [InlineData(ServingVerdict.Direct, "501 .*format=raw")]
    [InlineData(ServingVerdict.Unknown, "404 ")]
    public async Task A_changed_verdict_counts_after_a_second(ServingVerdict verdict, string expected)
    {
        var timeProvider = new FakeTimeProvider();
        await using var content = await ContentFixture.StartAsync(timeProvider);
        await content.DownloadAsync();

        content.Serving.Pins[ContentFixture.Root] = verdict;
        timeProvider.Advance(TimeSpan.FromSeconds(1));

        Assert.Matches("^" + expected, await content.ReadAsync(Link));
    }

    [Fact]
    public async Task A_new_pin_is_served_at_once_after_a_404()
    {
        await using var content = await ContentFixture.StartAsync();
        content.Serving.Pins.Clear();
        Assert.StartsWith("404 ", await content.ReadAsync(Link));

        content.Serving.Pins[ContentFixture.Root] = ServingVerdict.Pinned;

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
    }

    [Fact]
    public async Task Only_known_headers_and_parameters_reach_the_holder()
    {
        await using var content = await ContentFixture.StartAsync();

        using var response = await content.GetAsync(
            $"{Link}//?uri=ipfs://x&filename=%C3%A4+b&x=1&format=car", "X-Forwarded-Host: other.example", "Cookie: a=b", "Accept: */*");

        var (target, headers) = Assert.Single(content.First.Streams);
        Assert.Equal($"/ipfs/{ContentFixture.Root}/?filename=%C3%A4+b&format=car", target);
        Assert.Equal(new Dictionary<string, string> { ["Host"] = "127.0.0.1", ["Accept"] = "*/*" }, headers);
        Assert.Equal("*", response.GetHeader("Access-Control-Allow-Origin"));
    }

    [Theory]
    [InlineData("a.html", true)]
    [InlineData("a.svg", true)]
    [InlineData("a.pdf", false)]
    [InlineData("a.mp4", false)]
    public async Task A_link_by_path_is_sandboxed_unless_the_browser_has_a_viewer(string name, bool isSandboxed)
    {
        await using var content = await ContentFixture.StartAsync();

        using var response = await content.GetAsync($"{Link}?filename={name}");

        Assert.Equal(isSandboxed ? ContentHeaders.Sandbox : "", response.GetHeader("Content-Security-Policy"));
    }

    [Theory]
    [InlineData($"/ipfs/{RootV0}/a?b=c;d%20e", "Host: example.net:81", $"http://{RootV1}.ipfs.example.net:81/a?b=c;d%20e")]
    [InlineData($"/ipfs/{RootV1}", "X-Forwarded-Host: example.net|X-Forwarded-Proto: https", $"https://{RootV1}.ipfs.example.net/")]
    [InlineData("/ipns/my-docs.example.org/", "Host: example.net", "http://my--docs-example-org.ipns.example.net/")]
    [InlineData($"/ipfs/?uri=ipfs%3A%2F%2F{RootV1}%2Fa", "", $"/ipfs/{RootV1}/a")]
    [InlineData($"/ipfs/ipfs/{RootV1}/a?b", "", $"/ipfs/{RootV1}/a?b")]
    [InlineData($"{Link}?format=car", "Host: example.net", "")]
    [InlineData(Link, "Host: files.example.net", "")]
    public async Task Links_on_the_domain_are_redirected_to_their_own_origin(string target, string headers, string expected)
    {
        await using var content = await ContentFixture.StartAsync();

        using var response = await content.GetAsync(target, headers.Split('|'));

        Assert.Equal((expected == "" ? 200 : 301, expected), ((int)response.StatusCode, response.GetHeader("Location")));
    }

    [Theory]
    [InlineData("Docs.Example.org.:443", "/health", "up")]
    [InlineData("docs.example.net", "/ipfs/a", "a")]
    [InlineData("docs-example-org.ipns.example.net", "/", "front")]
    [InlineData("127.0.0.1", "/ipns/docs.example.org/ipfs/a", "a")]
    public async Task A_site_is_served_under_its_names_and_revalidated(string host, string path, string text)
    {
        await using var content = await ContentFixture.StartAsync(serve: ServedContent.Sites);
        content.Serving.Sites["docs.example.org"] = content.AddSite("health=up", "ipfs/a=a", "index.html=front");

        using var response = await content.GetAsync(path, $"Host: {host}");

        Assert.Equal(text, await response.Content.ReadAsStringAsync());
        Assert.Equal((ContentHeaders.SiteCaching, ""), (response.GetHeader("Cache-Control"), response.GetHeader("Last-Modified")));
        Assert.Equal(host == "127.0.0.1", response.Headers.Contains("Content-Security-Policy"));
        Assert.Equal("200 ", await content.ReadAsync("/hosts?domain=docs.example.org"));
        Assert.StartsWith("404 this gateway serves only sites", await content.ReadAsync(Link));
    }

    [Theory]
    [InlineData(ServedContent.Pins, ServingVerdict.Sharded, true)]
    [InlineData(ServedContent.Stored, ServingVerdict.Unknown, true)]
    [InlineData(ServedContent.Blocks, ServingVerdict.Unknown, false)]
    public async Task Content_without_a_whole_holder_is_put_together_from_searches(
        ServedContent serve, ServingVerdict verdict, bool isServed)
    {
        await using var content = await ContentFixture.StartAsync(serve: serve);
        content.Serving.Pins[ContentFixture.Root] = verdict;
        foreach (var (cid, block) in content.Stored.Blocks)
            content.Serving.Blocks[cid] = block;

        if (isServed)
        {
            Assert.Equal(FakeHolder.File[70_001..250_001], await content.DownloadAsync("Range: bytes=70001-250000"));
            content.Serving.Blocks.Clear();
        }

        Assert.StartsWith(verdict == ServingVerdict.Sharded ? "503 " : "404 ", await content.ReadAsync(Link));
        Assert.Empty(content.First.Requests);
    }

    [Theory]
    [InlineData($"/ipfs/{RootV0}//a+b=%c3%b1%252C/?format=car", $"ipfs://{RootV1}/a%2Bb%3D%C3%B1%252C/")]
    [InlineData("/ipns/Docs.example.org./a.txt", "ipns://docs.example.org/a.txt")]
    [InlineData(Link, "ipfs://ROOT")]
    public async Task Answers_and_errors_name_their_content_as_a_uri_that_pages_can_read(string target, string expected)
    {
        await using var content = await ContentFixture.StartAsync();

        using var response = await content.GetAsync(target, "Origin: https://example.org");

        Assert.Equal(expected.Replace("ROOT", $"{ContentFixture.Root}"), response.GetHeader("Ipfs-Uri"));
        Assert.Contains("Ipfs-Uri", response.GetHeader("Access-Control-Expose-Headers"));
    }

    [Fact]
    public async Task A_listing_links_to_folders_with_a_final_slash_and_a_dot_segment_is_ignored()
    {
        await using var content = await ContentFixture.StartAsync();
        var root = content.AddSite("Packages=index", "pool/a.deb=package");

        Assert.Contains("<a href=\"pool/\">pool/</a>", await content.ReadAsync($"/ipfs/{root}/"));
        Assert.Equal("200 index", await content.ReadAsync($"/ipfs/{root}/./Packages"));
    }

    [Fact]
    public async Task A_listing_shows_names_as_text_and_links_to_them()
    {
        await using var content = await ContentFixture.StartAsync();
        var root = content.AddSite("javascript:<b> x=text");

        var listing = await content.ReadAsync($"/ipfs/{root}/");

        Assert.Contains("<a href=\"javascript%3A%3Cb%3E%20x\">javascript:&lt;b&gt; x</a>", listing);
        Assert.Equal("200 text", await content.ReadAsync($"/ipfs/{root}/javascript:%3Cb%3E%20x"));
    }

    [Theory]
    [InlineData(ServedContent.Blocks, ServingVerdict.Unknown, "206 world")]
    [InlineData(ServedContent.Pins, ServingVerdict.Direct, "206 world")]
    [InlineData(ServedContent.Pins, ServingVerdict.Unknown, "404 ")]
    [InlineData(ServedContent.Blocks, ServingVerdict.Denied, "410 ")]
    public async Task A_single_block_is_served_for_a_root_or_where_blocks_are_served(
        ServedContent serve, ServingVerdict verdict, string expected)
    {
        await using var content = await ContentFixture.StartAsync(serve: serve);
        content.Serving.Pins[Cid.Parse(Other)] = verdict;
        content.Serving.Blocks[Cid.Parse(Other)] = "hello world"u8.ToArray();

        Assert.StartsWith(expected, await content.ReadAsync($"/ipfs/{Other}", "Accept: application/vnd.ipld.raw", "Range: bytes=6-"));
        Assert.DoesNotContain("world", await content.ReadAsync($"/ipfs/{Other}"));
        Assert.Equal("200 ", await content.ReadAsync("/ipfs/bafkqaaa?format=raw"));
    }

    [Theory]
    [InlineData("POST", 405)]
    [InlineData("OPTIONS", 200)]
    public async Task Only_reading_methods_exist(string method, int status)
    {
        await using var content = await ContentFixture.StartAsync();

        using var response = await content.Http.SendAsync(new(new(method), $"http://{content.Server.Endpoint}{Link}"));

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Empty(content.First.Requests);
    }
}
