using System.Net;
using System.Text;
using Cluster.Fuzzing;
using Cluster.Gateway.Content;
using Cluster.Model;
using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Tests of the parsers and header rules, which do no I/O.</summary>
public sealed class ContentRuleTests
{
    private const int Iterations = 4000;
    private const string Root = FakeHolder.Root;

    [Theory]
    [InlineData("example.net:80", "Domain example.net :80 ")]
    [InlineData("QmAb.IPFS.Example.net.", "Ipfs qmab.ipfs.example.net  QmAb")]
    [InlineData("a.b.ipns.example.net", "Ipns a.b.ipns.example.net  a.b")]
    [InlineData("docs.example.net", "Name docs.example.net  docs")]
    [InlineData("a.docs.example.net", "Name a.docs.example.net  ")]
    [InlineData("a.ipfs.notexample.net", "Name a.ipfs.notexample.net  ")]
    [InlineData("10.0.0.1:9098", "Address   ")]
    [InlineData("[::1]:9098", "Address   ")]
    [InlineData("a'b.example.net", "Address   ")]
    public void A_host_is_read_against_the_domain(string header, string expected)
    {
        var (kind, name, port, label) = ContentHost.Parse(header, "example.net");
        Assert.Equal(expected, $"{kind} {name} {port} {label}");
    }

    [Theory]
    [InlineData("/a//b/", "/a/b/")]
    [InlineData("//other.example/", "/other.example/")]
    [InlineData("/a%2Fb%3f%23%5c", "/a/b%3F%23%5C")]
    [InlineData("/%252e%252e/...", "/%252e%252e/...")]
    [InlineData("/Portugal%252C+España=Ib%20", "/Portugal%252C+Espa%C3%B1a=Ib%20")]
    public void A_path_is_encoded_again(string raw, string expected) => Assert.Equal(expected, UpstreamTarget.NormalizePath(raw));

    [Theory]
    [InlineData("/a/%2e%2E/b")]
    [InlineData("/a%2f.")]
    [InlineData("/a%00")]
    [InlineData("/a%2")]
    [InlineData("/a% 1")]
    public void A_path_with_a_dot_segment_or_a_bad_byte_is_rejected(string raw) =>
        Assert.Equal(400, Assert.Throws<ContentException>(() => UpstreamTarget.NormalizePath(raw)).Status);

    [Theory]
    [InlineData("", "/ipfs/ROOT/a", "/ipfs/ROOT/a/?format=tar", "/ipfs/ROOT/a/?utm=1")]
    [InlineData("", "/ipns/docs.example.org/a", "/ipfs/ROOT/a/", "/ipns/docs.example.org/a/?utm=1")]
    [InlineData("docs.example.org", "/a", "/a/", "/a/?utm=1")]
    [InlineData("docs.example.org", "/a", "/ipfs/ROOT/b", "/ipfs/ROOT/b")]
    [InlineData("docs.example.org", "/a", "https://example.com/", "https://example.com/")]
    public void A_redirect_keeps_the_names_that_the_reader_used(string host, string path, string location, string expected)
    {
        using var response = new HttpResponseMessage(HttpStatusCode.MovedPermanently);
        response.Headers.TryAddWithoutValidation("Location", location.Replace("ROOT", Root));
        var headers = new HeaderDictionary();

        ResponseRules.CopyHeaders(response, Parse(host, path.Replace("ROOT", Root))!, ContentFixture.Root, "?utm=1", headers);

        Assert.Equal(expected.Replace("ROOT", Root), headers["Location"]);
    }

    [Theory]
    [InlineData("text/html", true)]
    [InlineData("image/svg+xml", true)]
    [InlineData("video/x+xml", true)]
    [InlineData("application/pdf", false)]
    [InlineData("video/mp4", false)]
    public void A_link_by_path_is_sandboxed_unless_the_browser_has_a_viewer(string type, bool isSandboxed)
    {
        using var response = new HttpResponseMessage { Content = new ByteArrayContent([]) { Headers = { ContentType = new(type) } } };
        var headers = new HeaderDictionary();

        ResponseRules.CopyHeaders(response, Parse("", $"/ipfs/{Root}")!, ContentFixture.Root, "", headers);

        Assert.Equal(isSandboxed, headers.ContainsKey("Content-Security-Policy"));
    }

    [Fact]
    public void Links_are_replaced_wherever_a_listing_is_cut()
    {
        var page = "<a href=\"//localhost:8080/ą\">ą</a> //localhost:8080"u8.ToArray();
        for (var size = 1; size <= page.Length; size++)
        {
            var replacer = new LinkReplacer([("//localhost:8080", "//example.net")]);
            byte[] result = [.. page.Chunk(size).SelectMany(part => replacer.Replace(part).ToArray()), .. replacer.Complete().Span];
            Assert.Equal("<a href=\"//example.net/ą\">ą</a> //example.net", Encoding.UTF8.GetString(result));
        }
    }

    [Fact]
    public void No_target_leaves_its_root() => FuzzRunner.Run(
        CheckTarget, Texts($"/ipfs/{Root}/a/..%2fb?format=raw&uri=x", "/ipns/a.example/%2e/%ff//", "/ipfs/?uri=ipfs://a"), Iterations, 1);

    [Fact]
    public void No_host_puts_markup_into_a_link() => FuzzRunner.Run(
        CheckHost, Texts($"{Root}.ipfs.example.net:80", "a--b-c.ipns.example.net", "docs.example.net.", "[::1]:1"), Iterations, 2);

    [Fact]
    public void No_header_of_a_holder_admits_another_root_or_breaks_the_response() => FuzzRunner.Run(
        CheckHeaders, Texts($"{Root},bafkqaaa", $"\"DirIndex-1_CID-{Root}\"", "bytes 1-2/3", $"/ipfs/{Root}/\u0001"), Iterations, 3);

    private static byte[][] Texts(params string[] texts) => [.. texts.Select(Encoding.UTF8.GetBytes)];

    private static ContentRequest? Parse(string host, string path) =>
        host == "" ? ContentRequest.FromPath(path) : ContentRequest.FromHost(ContentHost.Parse(host, "example.net"), path);

    private static void CheckTarget(ReadOnlySpan<byte> data)
    {
        var parts = Encoding.Latin1.GetString(data).Split('?', 2);
        var query = GoQuery.Parse(parts[^1]);
        Assert.Matches(@"^(\?[A-Za-z0-9%+=&_.~-]+)?\z", UpstreamTarget.FilterQuery(query));
        Assert.False(GoQuery.Parse(UpstreamTarget.FilterQuery(query).TrimStart('?')).Has("uri"));
        try
        {
            var path = UpstreamTarget.NormalizePath(parts[0]);
            Assert.Equal(path, UpstreamTarget.NormalizePath(path));
            Assert.Matches(@"^/[A-Za-z0-9%/$&+,:;=@_.~-]*\z", path);
            Assert.DoesNotMatch(@"//|/\.\.?(/|\z)|\0", Uri.UnescapeDataString(path));
            if (ContentRequest.FromPath(path) is { } request && request.ToUpstream(ContentFixture.Root) is var upstream)
                Assert.StartsWith(upstream.Prefix + "/", upstream.Path + "/");
            Assert.Matches("^/ip[fn]s/", ContentRedirects.FromUri(query.Get("uri")));
        }
        catch (ContentException error)
        {
            Assert.Equal(400, error.Status);
        }
    }

    private static void CheckHost(ReadOnlySpan<byte> data)
    {
        var host = ContentHost.Parse(Encoding.Latin1.GetString(data), "example.net");
        Assert.Matches(@"^[a-z0-9_.-]*(:[0-9]*)?\z", host.Name + host.Port);
        try
        {
            Assert.Matches(@"^/ip[fn]s/[A-Za-z0-9_.-]*\z", ContentRequest.FromHost(host, "/").Prefix);
        }
        catch (ContentException error)
        {
            Assert.Equal((HostKind.Ipfs, 400), (host.Kind, error.Status));
        }
    }

    private static void CheckHeaders(ReadOnlySpan<byte> data)
    {
        var value = Encoding.Latin1.GetString(data);
        using var response = new HttpResponseMessage(HttpStatusCode.PartialContent);
        foreach (var name in (string[])["X-Ipfs-Roots", "X-Ipfs-Path", "ETag", "Location", "Set-Cookie"])
            response.Headers.TryAddWithoutValidation(name, value);
        response.Content.Headers.TryAddWithoutValidation("Content-Range", value);
        var headers = new HeaderDictionary();

        ResponseRules.CopyHeaders(response, Parse("", "/ipns/a.example/b")!, ContentFixture.Root, "", headers);

        Assert.DoesNotContain("Set-Cookie", headers.Keys);
        Assert.All(headers, header => Assert.DoesNotMatch(@"[\x00-\x1f\x7f]", header.Value.ToString()));
        try
        {
            if (ResponseRules.GetSources(response, ContentFixture.Root) is [var first, _, ..])
                Assert.Equal(ContentFixture.Root.Multihash, first.Multihash);
        }
        catch (ContentException error)
        {
            Assert.Equal(404, error.Status);
        }
    }
}
