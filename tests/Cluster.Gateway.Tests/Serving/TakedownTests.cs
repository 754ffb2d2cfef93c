using Cluster.Gateway.Content.Reading;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Tests of the cluster's denials and of Kubo's denylist, for content that the gateway has already cached.</summary>
public sealed class TakedownTests
{
    private const string Host = "Host: docs.example.net";

    private static readonly string[] Files = ["a.txt=other", "guide/index.html=secret", "_redirects=/lost/* /guide/index.html 404"];

    [Theory]
    [InlineData("guide/index.html")]
    [InlineData("guide")]
    public async Task A_denial_holds_on_every_way_to_the_bytes(string denied)
    {
        await using var content = await ContentFixture.StartAsync();
        content.AddSite(Files);
        Assert.Equal("200 secret", await content.ReadAsync("/guide/", Host));

        content.Serving.Denied.Add(content.Stored.Paths[denied]);
        content.Holders.ForgetLocations();

        await RequireWithheldAsync(content);
    }

    [Theory]
    [InlineData("guide/index.html")]
    [InlineData("guide")]
    public async Task A_CID_on_the_denylist_of_Kubo_is_withheld_after_two_seconds(string listed)
    {
        var timeProvider = new FakeTimeProvider();
        await using var content = await ContentFixture.StartAsync(timeProvider);
        content.AddSite(Files);
        Assert.Equal("200 secret", await content.ReadAsync("/guide/", Host));

        content.First.Listed.Add($"/ipfs/{content.Stored.Paths[listed]}");
        timeProvider.Advance(TimeSpan.FromSeconds(2));

        await RequireWithheldAsync(content);
    }

    [Fact]
    public async Task A_path_on_the_denylist_of_Kubo_is_withheld_until_it_is_taken_off()
    {
        var timeProvider = new FakeTimeProvider();
        await using var content = await ContentFixture.StartAsync(timeProvider);
        content.First.Listed.Add($"/ipfs/{content.AddSite(Files)}/guide/index.html");
        Assert.StartsWith("410 ", await content.ReadAsync("/guide/", Host));
        Assert.StartsWith("410 ", await content.ReadAsync("/lost/x", Host));

        content.First.Listed.Clear();
        timeProvider.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal("200 secret", await content.ReadAsync("/guide/", Host));
    }

    [Fact]
    public async Task A_busy_gateway_asks_Kubo_a_bounded_number_of_times_but_for_everything_within_a_minute()
    {
        var timeProvider = new FakeTimeProvider();
        await using var content = await ContentFixture.StartAsync(timeProvider, cacheBytes: 1 << 20);
        string[] names = [.. Enumerable.Range(0, KuboDenylist.MaxEarlyChecksPerSecond).Select(number => $"{number}.txt")];
        var root = content.AddSite([.. names.Select(name => $"{name}={name}")]);
        await ReadAllAsync();
        content.First.Requests.Clear();
        content.First.Listed.Add($"/ipfs/{root}/{names[^1]}");

        timeProvider.Advance(TimeSpan.FromSeconds(2));
        await ReadAllAsync();
        Assert.Equal(KuboDenylist.MaxEarlyChecksPerSecond, content.First.Requests.Count);

        timeProvider.Advance(KuboDenylist.MaxAge);
        Assert.StartsWith("410 ", await ReadAllAsync());

        async Task<string> ReadAllAsync()
        {
            var last = "";
            foreach (var name in names)
                last = await content.ReadAsync($"/{name}", Host);
            return last;
        }
    }

    private static async Task RequireWithheldAsync(ContentFixture content)
    {
        foreach (var target in (string[])["/guide/", "/guide/index.html", "/lost/x", "/guide/index.html?format=raw"])
            Assert.StartsWith("410 ", await content.ReadAsync(target, Host));
        Assert.StartsWith("410 ", await content.ReadAsync("/guide/", Host, "If-None-Match: *"));
        Assert.StartsWith("410 ", await content.ReadAsync("/guide/", Host, "Range: bytes=0-1"));
        await Assert.ThrowsAsync<HttpRequestException>(() => content.ReadAsync("/?format=tar", Host));
        await Assert.ThrowsAsync<HttpRequestException>(() => content.ReadAsync("/?format=car", Host));
        Assert.Equal("200 other", await content.ReadAsync("/a.txt", Host));
    }
}
