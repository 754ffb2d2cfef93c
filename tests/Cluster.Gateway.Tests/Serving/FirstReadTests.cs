namespace Cluster.Gateway.Tests.Serving;

/// <summary>Tests of the requests that content costs when it is not in the cache yet.</summary>
public sealed class FirstReadTests
{
    [Fact]
    public async Task A_new_file_in_a_known_directory_costs_one_read_and_one_check_of_its_path()
    {
        await using var content = await ContentFixture.StartAsync();
        var root = content.AddSite("images/a.png=one", "images/b.png=two");
        Assert.Equal("200 one", await content.ReadAsync($"/ipfs/{root}/images/a.png"));
        var lookups = content.Serving.Lookups;
        content.First.Requests.Clear();
        content.First.Check = () => throw new InvalidOperationException("a hashed block needs no whole copy");

        Assert.Equal("200 two", await content.ReadAsync($"/ipfs/{root}/images/b.png"));

        Assert.Equal(
            [$"GET /ipfs/{content.Stored.Paths["images/b.png"]}?format=raw", $"HEAD /ipfs/{root}/images/b.png?format=raw"],
            content.First.Requests.Order(StringComparer.Ordinal));
        Assert.Empty(content.Second.Requests);
        Assert.Equal(lookups, content.Serving.Lookups);
    }

    [Fact]
    public async Task The_paths_of_an_index_page_are_checked_without_waiting_for_its_blocks()
    {
        await using var content = await ContentFixture.StartAsync();
        content.Serving.HasWebStyle = true;
        var root = content.AddSite("guide/index.html=page");
        content.First.Lost.Add(content.Stored.Paths["guide"]);
        content.Second.Lost.Add(content.Stored.Paths["guide"]);

        Assert.StartsWith("503 ", await content.ReadAsync("/guide/", "Host: docs.example.net"));

        await Eventually.HoldsAsync(() => content.First.Requests.Contains($"HEAD /ipfs/{root}/guide/index.html?format=raw"));
        await Eventually.HoldsAsync(() => content.First.Requests.Contains($"HEAD /ipfs/{root}/guide?format=raw"));
    }
}
