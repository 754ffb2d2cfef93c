using Cluster.Gateway.Http;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>A single holder that is slow, next to one that is frozen. The test moves the clock only while the gateway waits.</summary>
public sealed class SlowHolderTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _goesOn = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task A_download_waits_for_a_holder_that_answers_its_probes()
    {
        await using var content = await StartAsync();
        (content.First.BreaksAfter, content.First.Break, content.First.ContinuesAfterBreak) = (100_000, _goesOn.Task, true);
        using var response = await content.GetAsync("/ipfs/ROOT");
        var body = response.Content.ReadAsByteArrayAsync();

        await PassProbesAsync(content.First, 20);
        _goesOn.SetResult();

        Assert.Equal(FakeHolder.File, await body);
        Assert.Single(content.First.Streams);
    }

    [Fact]
    public async Task A_download_gives_up_a_frozen_holder_long_before_it_is_stuck_and_scrubs_nothing()
    {
        await using var content = await StartAsync();
        (content.First.BreaksAfter, content.First.Break) = (100_000, _goesOn.Task);
        using var response = await content.GetAsync("/ipfs/ROOT");
        content.First.IsFrozen = true;
        var (body, started) = (response.Content.ReadAsByteArrayAsync(), _time.GetTimestamp());

        while (!body.IsCompleted)
            await PassSecondAsync();

        await Assert.ThrowsAsync<HttpRequestException>(() => body);
        Assert.InRange(_time.GetElapsedTime(started), 10 * Second, 110 * Second);
        Assert.Equal(0, content.Scrubs.Count);
    }

    [Fact]
    public async Task A_block_that_has_begun_to_arrive_is_awaited_beyond_the_time_for_headers()
    {
        await using var content = await StartAsync();
        content.First.BlockBreak = _goesOn.Task;
        var download = content.DownloadAsync();
        await content.First.BlockBegun.Task;

        await PassProbesAsync(content.First, 20);
        _goesOn.SetResult();

        Assert.Equal(FakeHolder.File, await download);
    }

    [Fact]
    public async Task Headers_are_awaited_for_as_long_as_the_holder_answers_its_probes()
    {
        await using var content = await StartAsync();
        content.First.Respond = SendLateAsync;

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());

        async ValueTask SendLateAsync(RequestContext context)
        {
            await PassProbesAsync(content.First, 20);
            context.SendEmpty(206, json: false);
            context.ResponseHeaders.ContentLength = FakeHolder.File.Length;
            context.ResponseHeaders.ContentRange = $"bytes 0-{FakeHolder.File.Length - 1}/{FakeHolder.File.Length}";
            await context.Output.WriteAsync(FakeHolder.File);
        }
    }

    [Fact]
    public async Task A_holder_that_is_frozen_from_the_start_is_named_as_silent()
    {
        await using var content = await StartAsync();
        content.First.IsFrozen = true;
        var (answer, started) = (content.ReadAsync("/ipfs/ROOT"), _time.GetTimestamp());

        while (!answer.IsCompleted)
            await PassSecondAsync();

        Assert.StartsWith("503 ", await answer);
        Assert.True(_time.GetElapsedTime(started) >= 10 * Second);
        Assert.Contains("peer \"one\" is unavailable (no answer for 10 s)", await answer);
    }

    [Fact]
    public async Task A_long_download_continues_as_often_as_Kubo_loses_its_patience()
    {
        await using var content = await StartAsync();
        content.First.Respond = SendSlowlyAsync;

        Assert.Equal(FakeHolder.File, await content.DownloadAsync());
        Assert.Equal((6, 0), (content.First.Streams.Count, content.Scrubs.Count));

        async ValueTask SendSlowlyAsync(RequestContext context)
        {
            var offset = 50_000 * (content.First.Streams.Count - 1);
            context.SendEmpty(206, json: false);
            context.ResponseHeaders.ContentLength = FakeHolder.File.Length - offset;
            context.ResponseHeaders.ContentRange = $"bytes {offset}-{FakeHolder.File.Length - 1}/{FakeHolder.File.Length}";
            await context.Output.WriteAsync(FakeHolder.File.AsMemory(offset, 25_000));
            await PassProbesAsync(content.First, 16);
            await context.Output.WriteAsync(FakeHolder.File.AsMemory(offset + 25_000, 25_000));
        }
    }

    private async Task<ContentFixture> StartAsync()
    {
        var content = await ContentFixture.StartAsync(_time);
        content.Second.Description.Offline = true;
        return content;
    }

    /// <summary>Moves the clock until the holder has answered some probes, which are at least two seconds apart.</summary>
    /// <remarks>
    /// Bytes that were still on their way start the two seconds again, and the test cannot see when they arrive. From the third second on
    /// it therefore gives a probe real time to arrive, and then moves the clock further.
    /// </remarks>
    private async Task PassProbesAsync(FakeHolder holder, int count)
    {
        for (var target = holder.Probes + count; holder.Probes < target;)
        {
            var before = holder.Probes;
            for (var second = 1; holder.Probes == before; second++)
            {
                Assert.True(second <= 30, "the gateway does not probe the holder");
                await PassSecondAsync();
                for (var polls = 0; second >= 3 && polls < 300 && holder.Probes == before; polls++)
                    await Task.Delay(10);
            }
        }
    }

    private async Task PassSecondAsync()
    {
        await Task.Delay(5);
        _time.Advance(Second);
    }
}
