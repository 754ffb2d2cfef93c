using Cluster.Contracts.Api.V1;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Libp2p.Transfers;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class StallWatcherTests
{
    private readonly SkippingTimeProvider _timeProvider = new();
    private readonly TaskCompletionSource<bool> _read = new();

    [Fact]
    public async Task A_read_without_a_living_holder_fails_soon_and_names_the_holder()
    {
        var watcher = Watch(_ => 0);
        var token = watcher.Token;

        var error = await Assert.ThrowsAsync<RpcException>(() => watcher.WaitAsync(_read.Task).AsTask());
        watcher.Dispose();

        Assert.Equal((StatusCode.Unavailable, "NO_COPY_AVAILABLE"), (error.StatusCode, ApiStatus.GetReason(error)));
        Assert.Contains("peer \"two\" is offline", error.Status.Detail);
        Assert.Equal((4, true), (_timeProvider.Elapsed.TotalSeconds, token.IsCancellationRequested));
    }

    [Fact]
    public async Task A_holder_that_misses_single_counts_does_not_end_a_slow_read()
    {
        using var watcher = Watch(count => count == 10 && _read.TrySetResult(true) ? 1 : count % 2);

        Assert.True(await watcher.WaitAsync(_read.Task));
    }

    [Fact]
    public async Task A_part_is_awaited_for_minutes_while_a_copy_exists()
    {
        using var watcher = Watch(count => count == 100 && _read.TrySetResult(true) ? 2 : 1);

        Assert.True(await watcher.WaitAsync(_read.Task));
    }

    [Fact]
    public async Task A_holder_whose_reports_come_too_late_does_not_end_a_read()
    {
        using var watcher = Watch(count => count == 100 && _read.TrySetResult(true) ? 1 : 0, PinCopyState.Unknown);

        Assert.True(await watcher.WaitAsync(_read.Task));
    }

    [Fact]
    public async Task A_frozen_connector_ends_the_read()
    {
        var time = new FakeTimeProvider();
        var frozen = new ProbedLiveness(_ => Task.FromResult(false), time);
        using var watcher = new StallWatcher(_ => Task.FromResult(new PinStatus { GoodCopies = 1 }), frozen, time, default);

        var read = watcher.WaitAsync(_read.Task).AsTask();
        await Eventually.HoldsAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return read.IsCompleted;
        });

        Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcException>(() => read)).StatusCode);
    }

    private StallWatcher Watch(Func<int, int> getGoodCopies, PinCopyState state = PinCopyState.Unreachable)
    {
        var counts = 0;
        PinCopy copy = new() { PeerName = "two", State = state };
        return new(
            _ => Task.FromResult(new PinStatus { GoodCopies = getGoodCopies(counts++), Copies = { copy } }),
            new ProbedLiveness(_ => Task.FromResult(true), new FakeTimeProvider()),
            _timeProvider,
            CancellationToken.None);
    }
}
