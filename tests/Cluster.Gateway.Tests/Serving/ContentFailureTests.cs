using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content;
using Cluster.Gateway.Content.Responses;
using Cluster.Gateway.PublicApi.Content;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Tests of holders that cannot deliver.</summary>
public sealed class ContentFailureTests
{
    private const string Link = "/ipfs/ROOT";

    [Theory]
    [InlineData(HolderState.Incomplete)]
    [InlineData(HolderState.Damaged)]
    [InlineData(HolderState.Unavailable)]
    [InlineData(HolderState.Unsupported)]
    public async Task A_peer_that_does_not_confirm_its_copy_streams_nothing(HolderState state)
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Check = () => state;

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
        Assert.Empty(content.First.Streams);
    }

    [Fact]
    public async Task A_gateway_that_fetches_gets_no_request_and_is_named()
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Fetches = true;
        content.Second.Description.Offline = true;

        var error = await content.ReadAsync(Link);

        Assert.StartsWith("503 ", error);
        Assert.Contains("peer \"one\" is unavailable (its IPFS daemon needs the setting Gateway.NoFetch)", error);
        Assert.Contains("peer \"two\" is offline", error);
        Assert.Empty(content.First.Requests);
    }

    [Fact]
    public async Task The_next_holder_answers_when_an_IPFS_daemon_is_down()
    {
        await using var content = await ContentFixture.StartAsync();
        await content.First.DisposeAsync();

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
    }

    [Theory]
    [InlineData("", 0, 300_000)]
    [InlineData("Range: bytes=50000-250000", 50_000, 200_001)]
    public async Task A_download_that_breaks_off_continues_from_another_holder(string range, int offset, int length)
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.CorruptAt = 100_000;

        Assert.Equal(FakeHolder.File[offset..(offset + length)], await content.DownloadAsync(range));

        Assert.EndsWith($"-{offset + length - 1}", Assert.Single(content.Second.Streams).Headers["Range"]);
        Assert.Equal(content.First.Description.Peer, (await content.Scrubs.ReadAsync()).Peer);
    }

    [Fact]
    public async Task A_download_continues_from_another_holder_after_ten_silent_seconds()
    {
        await using var content = await ContentFixture.StartAsync(TimeProvider.System);
        (content.First.BreaksAfter, content.First.Break) = (100_000, new TaskCompletionSource().Task);
        content.Second.Check = () => content.First.Streams.IsEmpty ? HolderState.Incomplete : HolderState.Whole;

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
    }

    [Fact]
    public async Task A_download_is_reset_after_three_resumes_without_a_byte_and_each_copy_is_scrubbed_once()
    {
        var timeProvider = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromTicks(1) };
        await using var content = await ContentFixture.StartAsync(timeProvider);
        content.First.CorruptAt = content.Second.CorruptAt = 10_000;

        await Assert.ThrowsAsync<HttpRequestException>(() => content.DownloadAsync());

        Assert.Equal((3, 2), (content.First.Streams.Count, content.Second.Streams.Count));
        Assert.Equal(2, content.Scrubs.Count);
    }

    [Fact]
    public async Task A_holder_that_sends_the_whole_file_again_does_not_continue_a_download()
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.CorruptAt = 10_000;
        content.Second.Respond = context => context.AnswerTextAsync(200, "text/plain", new string('x', FakeHolder.File.Length));

        await Assert.ThrowsAsync<HttpRequestException>(() => content.DownloadAsync());
    }

    [Fact]
    public async Task A_CAR_that_breaks_off_is_reset()
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Damaged.Add(content.Stored.Walk(ContentFixture.Root).Last());

        await Assert.ThrowsAsync<HttpRequestException>(() => content.ReadAsync(Link + "?format=car"));
        Assert.Empty(content.Second.Streams);
    }

    [Theory]
    [InlineData("?format=car", "b.txt")]
    [InlineData("?format=car&dag-scope=all", "a/2.txt")]
    [InlineData("/a?format=car", "a/2.txt")]
    [InlineData("/a/1.txt?format=car&dag-scope=block", "a/1.txt")]
    [InlineData("/a/absent?format=car", "a")]
    public async Task A_CAR_that_Kubo_ends_at_a_lost_block_is_reset_and_the_copy_is_scrubbed(string rest, string lost)
    {
        await using var content = await ContentFixture.StartAsync();
        var root = content.AddSite("a/1.txt=one", "a/2.txt=two", "b.txt=three");
        content.Serving.Holders.Remove(content.Second);
        Assert.StartsWith("200 ", await content.ReadAsync($"/ipfs/{root}{rest}"));
        Assert.Equal(0, content.Scrubs.Count);

        content.First.Lost.Add(content.Stored.Paths[lost]);

        await Assert.ThrowsAsync<HttpRequestException>(() => content.ReadAsync($"/ipfs/{root}{rest}"));
        Assert.Equal(content.First.Description.Peer, (await content.Scrubs.ReadAsync()).Peer);
    }

    [Theory]
    [InlineData(500, "block in storage has different hash than requested")]
    [InlineData(404, "block was not found locally (offline): ipld: could not find bafy")]
    public async Task A_holder_that_cannot_read_its_copy_is_scrubbed_and_skipped(int status, string error)
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Respond = context => context.AnswerTextAsync(status, "text/plain", error);

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());

        var scrub = await content.Scrubs.ReadAsync();
        Assert.Equal((content.First.Description.Peer, ContentFixture.Root, true), (scrub.Peer, scrub.Scrub.Cid.ToCid(), scrub.Scrub.Start));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_block_that_one_holder_has_lost_or_damaged_comes_from_the_other(bool isDamaged)
    {
        var page = string.Concat(Enumerable.Range(0, 10_000));
        string[] files = [$"guide/index.html={page}", "_redirects=/old /guide/ 200"];
        var all = new FakeContent();
        foreach (var block in all.Walk(all.AddDirectory(files)))
        {
            await using var content = await ContentFixture.StartAsync();
            var root = content.AddSite(files);
            (isDamaged ? content.First.Damaged : content.First.Lost).Add(block);

            Assert.Equal($"200 {page}", await content.ReadAsync("/old", "Host: docs.example.net"));
            Assert.Contains(page[^5000..], await content.ReadAsync($"/ipfs/{root}?format=tar"));
            Assert.Equal(content.First.Description.Peer, (await content.Scrubs.ReadAsync()).Peer);
        }
    }

    [Theory]
    [InlineData("guide", "/guide/absent")]
    [InlineData("guide/index.html", "/guide/")]
    [InlineData("_redirects", "/absent")]
    public async Task A_block_that_all_holders_have_lost_gives_no_final_answer(string lost, string path)
    {
        await using var content = await ContentFixture.StartAsync();
        content.AddSite("guide/index.html=guide", "_redirects=/old /guide/");
        content.First.Lost.Add(content.Stored.Paths[lost]);
        content.Second.Lost.Add(content.Stored.Paths[lost]);

        using var response = await content.GetAsync(path, "Host: docs.example.net");

        Assert.Equal((503, "no-store", ""), ((int)response.StatusCode, response.GetHeader("Cache-Control"), response.GetHeader("ETag")));
    }

    [Fact]
    public async Task A_reader_waits_two_seconds_for_the_first_copy()
    {
        var timeProvider = new FakeTimeProvider();
        await using var content = await ContentFixture.StartAsync(timeProvider);
        content.Serving.Holders.Remove(content.Second);
        content.First.Check = () =>
        {
            timeProvider.Advance(HolderClient.FirstCopyTimeout);
            return HolderState.Incomplete;
        };

        using var response = await content.GetAsync(Link);

        Assert.Equal(503, (int)response.StatusCode);
        Assert.Equal(("5", "no-store"), (response.GetHeader("Retry-After"), response.GetHeader("Cache-Control")));
        Assert.Contains("peer \"one\" has no whole copy yet", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task The_gateway_and_its_health_fail_while_pins_cannot_be_looked_up()
    {
        var timeProvider = new FakeTimeProvider();
        await using var content = await ContentFixture.StartAsync(timeProvider);
        Assert.Equal("204 ", await content.ReadAsync("/health"));

        content.Serving.IsDown = true;
        timeProvider.Advance(TimeSpan.FromSeconds(1));

        Assert.StartsWith("503 ", await content.ReadAsync("/health"));
        Assert.StartsWith("503 ", await content.ReadAsync(Link));
    }

    [Fact]
    public async Task A_reader_past_the_limit_is_refused_at_once()
    {
        await using var content = await ContentFixture.StartAsync(maxDownloads: 1);
        (content.First.BreaksAfter, content.First.Break) = (100, new TaskCompletionSource().Task);
        using var running = await content.GetAsync(Link);

        Assert.StartsWith("503 this peer is busy with its limit of 1 concurrent downloads", await content.ReadAsync(Link));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(500, 20_000)]
    public async Task The_public_API_continues_a_file_from_another_holder(int offset, int length)
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.CorruptAt = 5000;
        var reader = new HolderReader(
            content.Holders,
            ContentFixture.Root,
            (_, _) => throw new InvalidOperationException("the local IPFS daemon must not be asked"),
            (_, _) => Task.CompletedTask,
            new FakeTimeProvider());

        var parts = await reader.ReadAsync(new() { Read = new() { Offset = offset, Length = length } }, default).ToListAsync();

        Assert.Equal(FakeHolder.File.Skip(offset).Take(length > 0 ? length : int.MaxValue), parts.SelectMany(part => part.Read.Data));
    }

    [Fact]
    public async Task The_public_API_reads_locally_if_only_older_peers_hold_a_pin()
    {
        await using var content = await ContentFixture.StartAsync();
        content.First.Check = content.Second.Check = () => HolderState.Unsupported;
        HolderPart[] local = [new() { Stat = new() { Size = 7 } }];
        var reader = new HolderReader(
            content.Holders,
            ContentFixture.Root,
            (_, _) => local.ToAsyncEnumerable(),
            (_, _) => Task.CompletedTask,
            new FakeTimeProvider());

        Assert.Equal(local, await reader.ReadAsync(new() { Stat = new() }, default).ToArrayAsync());
    }
}
