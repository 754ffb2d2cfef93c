using Cluster.Gateway.PublicApi.Relay;
using Cluster.Model.Configuration;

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
}
