using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Server;
using Cluster.Hosting.Workers;
using Microsoft.AspNetCore.Connections.Features;

namespace Cluster.Hosting.Tests;

/// <summary>The means by which an idle service wakes seldom.</summary>
public sealed class RestingTests
{
    [Theory]
    [InlineData(5005, 1000, 995)]
    [InlineData(5400, 1000, 1600)]
    [InlineData(5400, 10_000, 10_600)]
    [InlineData(5400, 999, 999)]
    [InlineData(5400, -1, -1)]
    public void Long_pauses_end_on_a_whole_second(long now, int delay, int expected) =>
        Assert.Equal(expected, AlignedTimeProvider.Align(TimeSpan.FromMilliseconds(delay), now).TotalMilliseconds);

    [Fact]
    public void A_connection_gets_few_heartbeats_until_it_must_close()
    {
        var (kestrel, timeProvider, beats) = (new FakeHeartbeat(), new FakeTimeProvider(), 0);
        using var closing = new CancellationTokenSource();
        new SparseHeartbeat(kestrel, timeProvider, closing.Token).OnHeartbeat(_ => beats++, "");

        Pass(3 * (int)SparseHeartbeat.Interval.TotalSeconds);
        Assert.Equal(3, beats);
        closing.Cancel();
        Pass(2);
        Assert.Equal(5, beats);

        void Pass(int seconds)
        {
            for (var i = 0; i < seconds; i++)
            {
                timeProvider.Advance(TimeSpan.FromSeconds(1));
                kestrel.Beat?.Invoke();
            }
        }
    }

    [Fact]
    public async Task Periodic_work_is_repeated_until_it_throws()
    {
        var runs = 0;

        await Assert.ThrowsAsync<IOException>(() => PeriodicThread.RunAsync(Work, TimeSpan.Zero, default));

        Assert.Equal(3, runs);

        void Work()
        {
            if (++runs == 3)
                throw new IOException();
        }
    }

    private sealed class FakeHeartbeat : IConnectionHeartbeatFeature
    {
        public Action? Beat { get; private set; }

        public void OnHeartbeat(Action<object> action, object state) => Beat = () => action(state);
    }
}
