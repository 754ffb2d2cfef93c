using System.Text;
using Cluster.Fuzzing;
using Cluster.Gateway.Content;
using Cluster.Gateway.Content.Responses;
using Cluster.Model;
using Cluster.Web.Routing;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Tests of the parsers and header rules, which do no I/O.</summary>
public sealed class ContentRuleTests
{
    private const int Iterations = 4000;
    private const string Root = "bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi";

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

    [Fact]
    public void No_target_leaves_its_root() => FuzzRunner.Run(
        CheckTarget, Texts($"/ipfs/{Root}/a/..%2fb?format=raw&uri=x", "/ipns/a.example/%2e/%ff//", "/ipfs/?uri=ipfs://a"), Iterations, 1);

    [Fact]
    public void No_host_puts_markup_into_a_link() => FuzzRunner.Run(
        CheckHost, Texts($"{Root}.ipfs.example.net:80", "a--b-c.ipns.example.net", "docs.example.net.", "[::1]:1"), Iterations, 2);

    [Fact]
    public void No_header_admits_another_root_and_no_file_name_breaks_a_header() => FuzzRunner.Run(
        CheckHeaders, Texts($"{Root},bafkqaaa", $"\"DirIndex-1_CID-{Root}\"", "bytes 1-2/3", $"/ipfs/{Root}/\u0001"), Iterations, 3);

    private static byte[][] Texts(params string[] texts) => [.. texts.Select(Encoding.UTF8.GetBytes)];

    private static void CheckTarget(ReadOnlySpan<byte> data)
    {
        var parts = Encoding.Latin1.GetString(data).Split('?', 2);
        var query = GoQuery.Parse(parts[^1]);
        Assert.Matches(@"^(\?[A-Za-z0-9%+=&_.~-]+)?\z", HolderClient.FilterQuery(query));
        Assert.False(GoQuery.Parse(HolderClient.FilterQuery(query).TrimStart('?')).Has("uri"));
        Assert.Matches(@"^[!-~]*\z", UrlPath.FormatQuery(parts[^1]));
        try
        {
            var path = ContentRequest.NormalizePath(parts[0]);
            Assert.Equal(path, ContentRequest.NormalizePath(path));
            Assert.Matches(@"^/[A-Za-z0-9%/$&+,:;=@_.~-]*\z", path);
            Assert.DoesNotMatch(@"//|/\.\.?(/|\z)|\0", Uri.UnescapeDataString(path));
            if (ContentRequest.FromPath(path) is { } request)
                Assert.Equal(path, request.Prefix + request.Path);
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
        var value = Encoding.UTF8.GetString(data);
        if (KuboAnswers.ParseRoots(value, Cid.Parse(Root)) is { } roots)
            Assert.Equal(Cid.Parse(Root).Multihash, roots[0].Multihash);
        Assert.Matches(
            @"^inline; filename=""[^""\\\s;]*""; filename\*=UTF-8''[!#-:<-~]*\z", ContentHeaders.FormatDisposition("inline", value));
    }
}
