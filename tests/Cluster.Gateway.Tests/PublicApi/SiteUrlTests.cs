using Cluster.Contracts.Api.V1;
using Cluster.Gateway.PublicApi.Relay;
using Cluster.Model.Configuration;
using Grpc.Core;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class SiteUrlTests
{
    [Theory]
    [InlineData("", "localhost", "docs.example.org", "http://docs.localhost:9098/")]
    [InlineData("https://files.example.net", "localhost", null, "http://docs.localhost:9098/")]
    [InlineData("https://files.example.net", "localhost", "docs.example.org", "https://docs.example.org/")]
    [InlineData("http://files.example.net:8080", "example.net", null, "http://docs.example.net:8080/")]
    public void A_site_gets_the_address_that_leads_to_the_gateway(string publicUrl, string domain, string? host, string expected) =>
        Assert.Equal(expected, SiteUrlBuilder.Build(new ContentApiSection { PublicUrl = publicUrl, Domain = domain }, "docs", host));

    [Fact]
    public void A_site_cannot_take_the_host_of_the_links_to_pins()
    {
        var section = new ContentApiSection { PublicUrl = "https://files.example.net", Domain = "example.net" };
        Google.Protobuf.IMessage[] requests =
        [
            new CreateSiteRequest { Name = "files" },
            new CreateSiteRequest { Name = "docs", Hosts = { "a b", "Files.Example.net." } },
            new UpdateSiteRequest { Name = "docs", AddHosts = { "files.example.net" } },
        ];
        foreach (var request in requests)
        {
            Assert.Contains("public_url", Assert.Throws<RpcException>(() => new SiteUrlHook(section).Before(request, null!)).Status.Detail);
            new SiteUrlHook(section with { Serve = ServedContent.Sites }).Before(request, null!);
        }
    }

    [Fact]
    public async Task A_response_gets_the_addresses_of_its_versions_and_tells_of_a_taken_host()
    {
        var site = new Site { Name = "files", Hosts = { "example.org" }, Served = new() { HostLabel = "files--abc" } };
        var hook = new SiteUrlHook(new ContentApiSection { PublicUrl = "https://files.example.net", Domain = "example.net" });
        await hook.AfterAsync(new ListSitesRequest(), new ListSitesResponse { Sites = { site } }, null!);
        Assert.Equal("https://example.org/", site.HostUrl);
        Assert.Equal("https://example.org/", SiteUrlBuilder.BuildOwn(new ContentApiSection(), "example.org"));
        Assert.Equal("https://files--abc.example.net/", site.Served.Url);
        Assert.Contains("public_url", Assert.Single(site.Conflicts));
    }
}
