using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Tests.Operations;

public sealed class BatchWindowTests
{
    private readonly OperationTrackerFixture _fixture = new();

    public BatchWindowTests()
    {
        for (var i = 0; i < 1000; i++)
            _fixture.Track(i);
        for (var i = 0; i < 200; i++)
            CompleteInBatch(_fixture.RequestOf(i));
    }

    [Fact]
    public void Batched_pins_add_places_in_which_nothing_is_fetched()
    {
        Assert.Equal(BatchWindow.MaxRunningPins, _fixture.Requests.Count);
        Assert.All(_fixture.Requests.Values, request => Assert.True(((StartPin)request).IsBatchOnly));
    }

    [Fact]
    public void A_pin_that_fits_in_no_batch_is_the_next_to_start_and_loses_no_attempt()
    {
        _fixture.Fail(200, kind: RequestFailureKind.NotBatched);
        foreach (var id in _fixture.Requests.Keys.ToList())
            CompleteInBatch(id);

        Assert.Equal(_fixture.Settings.ConcurrentPins, _fixture.Requests.Count);
        Assert.False(((StartPin)_fixture.Requests[_fixture.RequestOf(200)]).IsBatchOnly);
        Assert.Equal(1, _fixture.View(200).Attempts);
    }

    [Fact]
    public void A_slow_batch_does_not_count_as_stalled()
    {
        _fixture.Tick(2 * _fixture.Settings.StallDelay);
        Assert.Equal((BatchWindow.MaxRunningPins, 0), (_fixture.Requests.Count, _fixture.Cancelled.Count));
    }

    private void CompleteInBatch(ulong id)
    {
        _fixture.Tracker.Scheduler.Progressed(id, _fixture.Now, isBatched: true);
        _fixture.Complete(id);
    }
}
