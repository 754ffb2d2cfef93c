using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Google.Protobuf;

namespace Cluster.Gateway.Tests.Serving;

public sealed class HolderRaceTests
{
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly ContentHolder[] _holders =
        [.. "abcdefgh".Select(name => new ContentHolder { Peer = ByteString.CopyFromUtf8($"{name}") })];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Peers_that_failed_in_the_last_ten_seconds_come_last_and_none_is_lost(int seed)
    {
        var (random, order, failures) = (new Random(seed), new HolderOrder(_timeProvider), new List<(ContentHolder Holder, long Time)>());
        for (var step = 0; step < 500; step++)
        {
            var failed = _holders[random.Next(_holders.Length)];
            order.MarkFailed(failed);
            failures.RemoveAll(failure => failure.Holder == failed);
            failures.Add((failed, _timeProvider.GetTimestamp()));
            _timeProvider.Advance(TimeSpan.FromMilliseconds(random.Next(1, 6000)));

            var recent = failures.Where(failure => _timeProvider.GetElapsedTime(failure.Time) < HolderOrder.FailureTtl)
                .Select(failure => failure.Holder).ToList();
            Assert.Equal([.. _holders.Except(recent), .. recent], order.Sort(_holders));
        }
    }

    [Fact]
    public async Task The_next_holder_starts_after_a_silent_second_and_the_late_response_is_disposed()
    {
        var (order, late, fast) = (new HolderOrder(_timeProvider), new TaskCompletionSource<Opened>(), new Opened());
        var race = new HolderRace(order, _timeProvider).RunAsync(
            _holders[..2], (holder, _) => holder == _holders[0] ? late.Task : Task.FromResult(fast), default);
        Assert.False(race.IsCompleted);

        _timeProvider.Advance(HolderRace.NextHolderDelay);

        Assert.Same(fast, (await race).Value);
        Assert.Equal(_holders[0], order.Sort(_holders).Last());
        late.SetResult(new());
        await (await late.Task).Disposed.Task;
        Assert.False(fast.Disposed.Task.IsCompleted);
    }

    [Fact]
    public async Task A_race_waits_for_its_last_attempt_however_long_that_takes()
    {
        var (slow, opened) = (new TaskCompletionSource<Opened>(), new Opened());
        var race = new HolderRace(new(_timeProvider), _timeProvider).RunAsync(_holders[..1], (_, _) => slow.Task, default);

        _timeProvider.Advance(TimeSpan.FromHours(1));
        slow.SetResult(opened);

        Assert.Same(opened, (await race).Value);
    }

    private sealed class Opened : IDisposable
    {
        public TaskCompletionSource Disposed { get; } = new();

        public void Dispose() => Disposed.SetResult();
    }
}
