using Cluster.Consensus.Services;

namespace Cluster.Consensus.Tests.Watching;

public sealed class WatchPacerTests
{
    [Theory]
    [InlineData(10, 1, 100 - WatchPacer.MinSeries)]
    [InlineData(1, 1, 1)]
    [InlineData(10, 100, 0)]
    public void Only_a_rapid_series_is_collected_and_only_while_that_saves_messages(int changes, int milliseconds, int pauses)
    {
        var pacer = new WatchPacer();
        var times = Enumerable.Range(0, 100).Select(i => DateTimeOffset.UnixEpoch.AddMilliseconds(i * milliseconds));
        Assert.Equal(pauses, times.Count(now => pacer.ShouldPause(changes, now)));
    }
}
