using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.PublicApi.Content;
using Google.Protobuf;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Tests of the sources other than a trusted holder's hashing Kubo, and of paths that arrive in one answer.</summary>
public sealed class ContentSourceTests
{
    [Theory]
    [InlineData(false, "", 0, 300_000)]
    [InlineData(true, "Range: bytes=50000-250000", 50_000, 200_001)]
    public async Task A_file_is_hashed_here_unless_the_holder_says_that_its_Kubo_does(bool isOlder, string range, int offset, int length)
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Store = isOlder ? null : new();
        content.First.Damaged.Add(content.Stored.Walk(ContentFixture.Root).ElementAt(7));

        Assert.Equal(FakeHolder.File[offset..(offset + length)], await content.DownloadAsync(range));

        Assert.EndsWith($"entity-bytes={offset}:{offset + length - 1}", Assert.Single(content.First.Streams).Target);
        Assert.Equal(content.First.Description.Peer, (await content.Scrubs.ReadAsync()).Peer);
    }

    [Fact]
    public async Task A_download_is_reset_if_its_rest_is_damaged_on_a_holder_that_does_not_hash()
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.CorruptAt = 100_000;
        content.Second.Store = new();
        content.Serving.Holders.ForEach(holder => holder.Damaged.Add(content.Stored.Walk(ContentFixture.Root).Last()));

        await Assert.ThrowsAsync<HttpRequestException>(() => content.DownloadAsync());
    }

    [Fact]
    public async Task A_Kubo_that_does_not_hash_renders_no_damaged_block()
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Store = new();
        content.First.Damaged.Add(ContentFixture.Root);
        content.Second.Respond = context => context.AnswerTextAsync(200, "application/json", "{}");

        Assert.Equal("200 {}", await content.ReadAsync("/ipfs/ROOT?format=dag-json"));
        Assert.Empty(content.First.Streams);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copies_on_followers_are_served_under_the_denylist_of_the_trusted_peers(bool hasTrustedHolders)
    {
        await using var content = await ContentFixture.StartAsync();
        var root = content.AddSite("a.txt=a", "b.txt=b");
        MoveAllBlocksAway(content);
        content.Serving.HasUntrustedHolders = true;
        content.Serving.Holders.ForEach(holder => holder.Description.Allocated = hasTrustedHolders);
        content.Serving.Holders.ForEach(holder => holder.Listed.Add($"/ipfs/{content.Stored.Paths["b.txt"]}"));

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
        Assert.Equal("200 a", await content.ReadAsync($"/ipfs/{root}/a.txt"));
        Assert.StartsWith("410 ", await content.ReadAsync($"/ipfs/{root}/b.txt"));
    }

    [Fact]
    public async Task A_copy_in_a_lower_cluster_is_served_and_not_scrubbed()
    {
        await using var content = await ContentFixture.StartAsync();
        MoveAllBlocksAway(content);
        content.First.Store = content.Second.Store = new() { IsCluster = true };

        // The second read finds the root in the cache, and meets the holders at a later step.
        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
        Assert.StartsWith("200 ", await content.ReadAsync("/ipfs/ROOT?format=car"));
        Assert.Equal(0, content.Scrubs.Count);
    }

    [Theory, InlineData(ExportSafety.Unsafe), InlineData(ExportSafety.Unknown)]
    public async Task A_holder_whose_Kubo_might_crash_is_asked_for_no_CAR(ExportSafety safety)
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Store = content.Second.Store = new() { ExportSafety = safety };

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
        Assert.StartsWith("200 ", await content.ReadAsync("/ipfs/ROOT?format=tar"));
        if (safety == ExportSafety.Unsafe)
        {
            Assert.StartsWith("200 ", await content.ReadAsync("/ipfs/ROOT?format=car"));
            Assert.Matches("^503 (?s:.*)crash", await content.ReadAsync("/ipfs/ROOT?format=car&entity-bytes=0:9"));
        }

        Assert.DoesNotContain(content.First.Requests.Concat(content.Second.Requests), static request => request.Contains("=car"));
    }

    [Fact]
    public async Task A_request_for_a_part_of_a_CAR_waits_a_little_for_the_verdict_of_a_holder()
    {
        var time = new FakeTimeProvider();
        await using var content = await ContentFixture.StartAsync(time);
        content.First.Store = content.Second.Store = new() { ExportSafety = ExportSafety.Unknown };

        var reading = content.ReadAsync("/ipfs/ROOT?format=car&entity-bytes=0:9");
        await Eventually.HoldsAsync(() =>
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            return Task.FromResult(reading.IsCompleted);
        });
        Assert.Matches("^503 (?s:.*)still checking", await reading);

        content.First.Store = content.Second.Store = new() { ExportSafety = ExportSafety.Safe };
        Assert.StartsWith("200 ", await content.ReadAsync("/ipfs/ROOT?format=car&entity-bytes=0:9"));
    }

    [Fact]
    public async Task A_deep_path_takes_one_call_that_begins_below_the_cached_directories()
    {
        await using var content = await ContentFixture.StartAsync();
        var root = content.AddSite("a/b/c/1.txt=one", "a/d/e/2.txt=two");
        content.Paths.Response.Blocks.Add(content.Stored.Walk(root)
            .Select(cid => new PathBlock { Cid = cid.ToByteString(), Data = ByteString.CopyFrom(content.Stored.Blocks[cid]) }));

        Assert.Equal("200 one", await content.ReadAsync($"/ipfs/{root}/a/b/c/1.txt"));
        Assert.Equal($"HEAD /ipfs/{root}/a/b/c/1.txt?format=raw", Assert.Single(content.First.Requests));
        Assert.Equal("200 two", await content.ReadAsync($"/ipfs/{root}/a/d/e/2.txt"));

        Assert.Equal([root, content.Stored.Paths["a/d"]], content.Paths.Requests.Select(request => request.Start.ToCid()));
        Assert.Equal(["e", "2.txt"], content.Paths.Requests.Last().Paths.Single().Names.Select(name => name.ToStringUtf8()));
    }

    [Fact]
    public async Task The_public_API_takes_only_blocks_from_a_release_that_does_not_hash_its_files()
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Store = content.Second.Store = null;
        var reader = new HolderReader(
            content.Holders, ContentFixture.Root, ReadLocally, (_, _) => Task.CompletedTask, new FakeTimeProvider());

        var part = await reader.ReadAsync(new() { Read = new() }, default).SingleAsync();

        Assert.Equal("from any peer: True", part.Read.Data.ToStringUtf8());

        static IAsyncEnumerable<HolderPart> ReadLocally(HolderRead request, CancellationToken cancellationToken) => AsyncEnumerable.Repeat(
            new HolderPart { Read = new() { Data = ByteString.CopyFromUtf8($"from any peer: {request.Read.Sharded}") } }, 1);
    }

    /// <summary>Leaves the blocks only where the cluster's block reader finds them.</summary>
    private static void MoveAllBlocksAway(ContentFixture content)
    {
        foreach (var (cid, block) in content.Stored.Blocks)
        {
            content.Serving.Blocks[cid] = block;
            content.Serving.Holders.ForEach(holder => holder.Lost.Add(cid));
        }
    }
}
