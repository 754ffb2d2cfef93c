namespace Cluster.Consensus.Tests.Watching;

public sealed class SeriesPacerTests
{
    [Theory]
    [InlineData(10, 1, 3000 - SeriesPacer.MinSeries)]
    [InlineData(1, 1, 7)]
    [InlineData(10, 200, 0)]
    public void Only_a_rapid_series_is_collected_and_only_while_that_saves_messages(int changes, int milliseconds, int pauses)
    {
        var pacer = new SeriesPacer();
        var times = Enumerable.Range(0, 3000).Select(i => DateTimeOffset.UnixEpoch.AddMilliseconds(i * milliseconds));
        Assert.Equal(pauses, times.Count(now => pacer.ShouldPause(changes, now)));
    }

    [Fact]
    public void The_end_of_a_series_does_not_count_against_the_next()
    {
        var pacer = new SeriesPacer();
        foreach (var start in new[] { DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddSeconds(1) })
        {
            Assert.Equal(0, Enumerable.Range(0, SeriesPacer.MinSeries).Count(_ => pacer.ShouldPause(1, start)));
            Assert.True(pacer.ShouldPause(1, start));
        }
    }
}
