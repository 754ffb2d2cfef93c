using KuboRpc.Http;

namespace KuboRpc.Tests;

public sealed class SharedLinkTests
{
    private static readonly TimeSpan PinTimeout = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(1, 60)]
    [InlineData(20, 300)]
    public void A_fetch_without_progress_gets_more_time_only_if_others_have_to_wait_too(int secondsPerBlock, int expectedSeconds)
    {
        var time = new FakeTimeProvider();
        var link = new SharedLink(PinTimeout, new GarbageCollectionGate(), time);
        using var waiting = new RequestTimeout(PinTimeout, RequestTimeout.Canceled, time, CancellationToken.None);
        using var other = new RequestTimeout(null, RequestTimeout.Canceled, time, CancellationToken.None);
        link.Add(waiting);
        link.Add(other);

        var seconds = 0;
        while (!waiting.Expired && seconds < 1000)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            if (++seconds % secondsPerBlock == 0)
                link.OnArrival(other);
        }

        Assert.Equal(expectedSeconds, seconds);
    }
}
