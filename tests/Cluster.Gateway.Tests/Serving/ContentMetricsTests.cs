using Cluster.Hosting;
using Cluster.Hosting.Telemetry;

namespace Cluster.Gateway.Tests.Serving;

public sealed class ContentMetricsTests
{
    [Fact]
    public async Task Each_site_counts_its_own_requests_and_bytes_and_an_unknown_host_adds_no_series()
    {
        // The counters belong to the whole process, so no other test uses these names.
        using var metrics = new MetricsCollector(ServiceName.Gateway, countRequests: false);
        await using var content = await ContentFixture.StartAsync();
        var root = content.Serving.Sites["metered-a"] = content.Serving.Sites["metered-b"] = content.AddSite("a.txt=12345");

        Assert.StartsWith("404 ", await content.ReadAsync("/a.txt", "Host: metered-unknown.example.net"));
        Assert.Equal("200 12345", await content.ReadAsync($"/ipfs/{root}/a.txt"));
        Assert.Equal("200 12345", await content.ReadAsync("/a.txt", "Host: metered-a.example.net"));
        Assert.Equal("206 12", await content.ReadAsync("/a.txt", "Host: metered-a.example.net", "Range: bytes=0-1"));
        Assert.Equal("304 ", await content.ReadAsync("/a.txt", "Host: metered-a.example.net", "If-None-Match: *"));
        Assert.Equal("200 12345", await content.ReadAsync("/a.txt", "Host: metered-b.example.net"));

        // A request is counted after its response has been sent.
        await Eventually.HoldsAsync(() => metrics.Print().Contains("sent_bytes_total{site=\"metered-b\"} 5", StringComparison.Ordinal));
        Assert.Equal(
            [
                "ipfscluster_content_site_requests_total{site=\"metered-a\"} 3",
                "ipfscluster_content_site_requests_total{site=\"metered-b\"} 1",
                "ipfscluster_content_site_sent_bytes_total{site=\"metered-a\"} 7",
                "ipfscluster_content_site_sent_bytes_total{site=\"metered-b\"} 5",
            ],
            metrics.Print().Split('\n').Where(line => line.Contains("metered-", StringComparison.Ordinal)));
    }
}
