using System.Threading.Channels;
using Ipld;

namespace KuboRpc.Tests;

public sealed class PinBatcherTests
{
    private readonly Channel<(Cid[] Cids, TaskCompletionSource<long[]?> Result)> _batches =
        Channel.CreateUnbounded<(Cid[], TaskCompletionSource<long[]?>)>();

    private readonly PinBatcher _batcher;

    public PinBatcherTests()
    {
        _batcher = new PinBatcher(SendAsync, new FakeTimeProvider());
        AssertSingles();
    }

    [Fact]
    public async Task Pins_that_arrive_during_a_batch_form_the_next_without_the_cancelled_ones()
    {
        var first = _batcher.TryPinAsync(CreateCid(1), default);
        var running = await _batches.Reader.ReadAsync();
        var others = Task.WhenAll(new byte[] { 2, 3, 2 }.Select(n => _batcher.TryPinAsync(CreateCid(n), default)));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _batcher.TryPinAsync(CreateCid(4), new CancellationToken(true)));
        running.Result.SetResult([10]);
        var next = await _batches.Reader.ReadAsync();
        next.Result.SetResult([20, 30]);

        Assert.Equal([CreateCid(2), CreateCid(3)], next.Cids);
        Assert.Equal([10, 20, 30, 20], (await others).Prepend(await first));
    }

    [Fact]
    public async Task After_a_failed_batch_its_members_and_the_next_pins_go_singly()
    {
        var first = _batcher.TryPinAsync(CreateCid(1), default);
        var running = await _batches.Reader.ReadAsync();
        var second = _batcher.TryPinAsync(CreateCid(2), default);
        running.Result.SetResult(null);
        Assert.Equal((null, null), (await first, await second));
        AssertSingles();
    }

    [Fact]
    public async Task A_cancelled_pin_ends_with_its_running_batch()
    {
        using var cancellation = new CancellationTokenSource();
        var pin = _batcher.TryPinAsync(CreateCid(1), cancellation.Token);
        var running = await _batches.Reader.ReadAsync();
        await cancellation.CancelAsync();
        Assert.False(pin.IsCompleted);
        running.Result.SetResult([1]);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => pin);
    }

    [Fact]
    public async Task An_unpin_waits_only_for_a_batch_with_its_CID()
    {
        var pin = _batcher.TryPinAsync(CreateCid(1), default);
        var running = await _batches.Reader.ReadAsync();
        var waiting = _batcher.WaitForBatchAsync(CreateCid(1), default);
        Assert.Equal((false, true), (waiting.IsCompleted, _batcher.WaitForBatchAsync(CreateCid(2), default).IsCompleted));
        running.Result.SetResult([1]);
        await Task.WhenAll(pin, waiting);
    }

    private static Cid CreateCid(byte number) => CidPrefix.V1.Sum(Multicodec.Raw, [number]);

    private void AssertSingles()
    {
        for (var i = 0; i < PinBatcher.MinSingles; i++)
            Assert.True(_batcher.TryPinAsync(CreateCid(0), default) is { IsCompleted: true, Result: null });
    }

    private Task<long[]?> SendAsync(IReadOnlyList<Cid> cids)
    {
        var result = new TaskCompletionSource<long[]?>();
        _batches.Writer.TryWrite(([.. cids], result));
        return result.Task;
    }
}
