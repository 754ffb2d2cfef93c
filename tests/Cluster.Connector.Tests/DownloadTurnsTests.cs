using Cluster.Connector.Reading;

namespace Cluster.Connector.Tests;

public sealed class DownloadTurnsTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task A_new_download_goes_before_those_that_have_been_reading()
    {
        var (turns, film, order) = (new DownloadTurns(1, _time), new DownloadTurns.Download(), new List<string>());
        var block = new TaskCompletionSource<string>();
        List<Task> reads = [turns.RunAsync(film, () => block.Task, default), ReadAsync(film, "film"), ReadAsync(film, "film")];
        _time.Advance(TimeSpan.FromMilliseconds(5));
        reads.Add(ReadAsync(new(), "note"));
        Assert.Empty(order);

        block.SetResult("");
        await Task.WhenAll(reads);

        Assert.Equal(["note", "film", "film"], order);

        Task ReadAsync(DownloadTurns.Download download, string name) => turns.RunAsync(download, () =>
        {
            order.Add(name);
            return Task.FromResult(name);
        }, default);
    }

    [Fact]
    public async Task A_read_that_fails_or_is_cancelled_while_it_waits_keeps_no_turn()
    {
        var (turns, block) = (new DownloadTurns(1, _time), new TaskCompletionSource<int>());
        using var leaving = new CancellationTokenSource();
        var failing = turns.RunAsync(new(), () => block.Task, default);
        var cancelled = turns.RunAsync(new(), () => Task.FromResult(1), leaving.Token);
        var last = turns.RunAsync(new(), () => Task.FromResult(2), default);

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.False(last.IsCompleted);
        block.SetException(new IOException());

        await Assert.ThrowsAsync<IOException>(() => failing);
        await last;
    }
}
