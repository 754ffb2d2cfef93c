using Cluster.Connector.Healing;

namespace Cluster.Connector.Tests;

public sealed class ScrubThrottleTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Concurrent_scrubs_share_one_rate_and_save_none_up()
    {
        var throttle = new ScrubThrottle(1_000_000, _time);
        _time.Advance(TimeSpan.FromHours(1));

        var first = throttle.Begin(isUrgent: false).OnReadAsync(1_000_000, default);
        var second = throttle.Begin(isUrgent: true).OnReadAsync(1_000_000, default);

        await AssertEndsAfterAsync(first, milliseconds: 1000);
        await AssertEndsAfterAsync(second, milliseconds: 1000);
    }

    [Fact]
    public async Task At_a_fixed_rate_a_small_block_costs_a_seek_and_a_small_copy_two()
    {
        var scrub = new ScrubThrottle(250_000, _time).Begin(isUrgent: false);

        await AssertEndsAfterAsync(scrub.OnReadAsync(10, default), milliseconds: 1000);
        await AssertEndsAfterAsync(scrub.EndAsync(default), milliseconds: 1000);
    }

    [Theory]
    [InlineData(false, 700, 2100)]
    [InlineData(true, 700, 300)]
    [InlineData(false, 3_600_000, 9000)]
    public async Task Without_a_rate_a_scrub_rests_in_proportion_to_its_reads(bool isUrgent, int readMilliseconds, int restMilliseconds)
    {
        var scrub = new ScrubThrottle(0, _time).Begin(isUrgent);
        for (var reads = 0; reads < 2; reads++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(readMilliseconds));
            await AssertEndsAfterAsync(scrub.OnReadAsync(10, default), restMilliseconds);
        }
    }

    [Fact]
    public async Task An_urgent_scrub_does_not_wait_for_the_rest_of_a_routine_one()
    {
        var throttle = new ScrubThrottle(0, _time);
        var routine = throttle.Begin(isUrgent: false);
        _time.Advance(TimeSpan.FromSeconds(1));
        var resting = routine.OnReadAsync(10, default);

        Assert.True(throttle.Begin(isUrgent: true).OnReadAsync(10, default).IsCompletedSuccessfully);
        await AssertEndsAfterAsync(resting, milliseconds: 3000);
    }

    private async Task AssertEndsAfterAsync(Task wait, int milliseconds)
    {
        _time.Advance(TimeSpan.FromMilliseconds(milliseconds) - Tick);
        Assert.False(wait.IsCompleted);
        _time.Advance(Tick);
        await wait.WaitAsync(TimeSpan.FromMinutes(1));
    }
}
