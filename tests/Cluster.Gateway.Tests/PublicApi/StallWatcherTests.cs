using Cluster.Contracts.Api.V1;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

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
    public async Task A_holder_that_sends_nothing_ends_the_read_after_a_minute()
    {
        using var watcher = Watch(_ => 1);

        var error = await Assert.ThrowsAsync<RpcException>(() => watcher.WaitAsync(_read.Task).AsTask());

        Assert.Equal((StatusCode.DeadlineExceeded, 60), (error.StatusCode, _timeProvider.Elapsed.TotalSeconds));
    }

    private StallWatcher Watch(Func<int, int> getGoodCopies)
    {
        var counts = 0;
        PinCopy copy = new() { PeerName = "two", State = PinCopyState.Unreachable };
        return new(
            _ => Task.FromResult(new PinStatus { GoodCopies = getGoodCopies(counts++), Copies = { copy } }),
            _timeProvider,
            CancellationToken.None);
    }
}
