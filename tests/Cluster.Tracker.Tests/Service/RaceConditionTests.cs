using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Testing;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Tests.Operations;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Tracker.Tests.Service;

/// <summary>Tests of concurrent events that must not be lost.</summary>
public class RaceConditionTests
{
    private static Cid C(int number) => OperationTrackerFixture.CidOf(number);

    [Fact]
    public async Task A_status_call_that_joins_a_timed_out_check_returns_the_indexed_status()
    {
        var time = new FakeTimeProvider();
        await using var house = new TrackerFixture { Time = time };
        await house.StartAsync();
        house.State.Put(FakeState.PinOf(C(1)));
        await house.UntilAsync(C(1), TrackerStatus.Pinned);
        house.Connector.Silent[C(1)] = true;
        var asked = house.Connector.Questions;

        // A direct call has set its timer when it returns. The tracker has other timers of five seconds, so their number is no signal.
        var request = new TrackerStatusRequest { Cid = C(1).ToByteString() };
        var first = house.Service.StatusAsync(request, default);
        await TrackerFixture.UntilAsync(() => house.Connector.Questions == asked + 1);

        // The first request gets the index' status after five seconds; its request to the IPFS daemon continues for ten.
        time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(TrackerStatus.Pinned, (await first).Status);
        var second = house.Service.StatusAsync(request, default);
        Assert.False(second.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(4));
        Assert.Equal(TrackerStatus.Pinned, (await second).Status);
        Assert.Equal(asked + 1, house.Connector.Questions);
    }

    [Fact]
    public async Task A_snapshot_during_a_reconciliation_triggers_another_one()
    {
        using var compared = new BlockingLogger("reconciled ");
        await using var house = new TrackerFixture { Logger = compared };
        house.State.Put(FakeState.PinOf(C(1)), FakeState.PinOf(C(2)));
        await house.StartAsync();
        await house.UntilAsync(C(1), TrackerStatus.Pinned);
        await house.UntilAsync(C(2), TrackerStatus.Pinned);
        await house.StopTrackerAsync();
        await house.StartTrackerAsync();
        await compared.Reached;

        // The first comparison has finished and is about to report it.
        house.Connector.Pins.TryRemove(C(2), out _);

        // A status comes from the index until the stream of calls to the connector is open, and a comparison does not wait for that.
        await house.UntilAsync(C(2), TrackerStatus.UnexpectedlyUnpinned);
        await house.StopConsensusAsync();
        house.State.Put(FakeState.PinOf(C(3)));
        house.State.Forget(newEpoch: false);
        await house.StartConsensusAsync();
        await house.StatusAsync(C(3), house.State.Sequence);

        compared.Open();
        await TrackerFixture.UntilAsync(() => house.Tracker.View(C(2)).State == TrackedPinState.Pinned);
        Assert.Equal(DaemonPin.Recursive, house.Connector.Pins[C(2)]);
    }

    [Theory]
    [InlineData(1_763_750_000_000)]
    [InlineData(long.MaxValue)]
    [InlineData(long.MinValue)]
    public async Task A_pin_from_beyond_the_calendar_is_pinned_like_any_other(long seconds)
    {
        await using var house = await TrackerFixture.OpenAsync();
        var odd = FakeState.PinOf(C(1));
        odd.Timestamp = new Time { Seconds = seconds };
        house.State.Put(odd, FakeState.PinOf(C(2)));
        await house.UntilAsync(C(2), TrackerStatus.Pinned);
        Assert.Equal(seconds, (await house.UntilAsync(C(1), TrackerStatus.Pinned)).Created.Seconds);
        await house.StopTrackerAsync();
        await house.StartTrackerAsync();
        house.State.Remove(C(1));
        await house.UntilAsync(C(1), TrackerStatus.Unpinned);
    }

    /// <summary>Blocks the first caller that logs a given line.</summary>
    private sealed class BlockingLogger(string text) : ILogger, IDisposable
    {
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly ManualResetEventSlim _open = new();

        public Task Reached => _reached.Task.WaitAsync(TrackerFixture.Patience);

        public void Open() => _open.Set();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (formatter(state, exception).StartsWith(text, StringComparison.Ordinal) && _reached.TrySetResult())
                Assert.True(_open.Wait(TrackerFixture.Patience));
        }

        public void Dispose() => _open.Dispose();
    }
}
