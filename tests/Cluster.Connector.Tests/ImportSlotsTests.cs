using Cluster.Connector.Uploads;
using Cluster.Hosting.Lifetime;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

public sealed class ImportSlotsTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly MemoryBudget Gigabyte = new(1 << 30);

    private readonly RecordingTimeProvider _timeProvider = new();

    [Theory]
    [InlineData("""{"BatchMaxSize": null, "BatchMaxNodes": null}""", 2)]
    [InlineData("""{"BatchMaxSize": 4194304}""", 23)]
    [InlineData("""{"BatchMaxNodes": 16}""", 5)]
    [InlineData("""{"BatchMaxSize": 9223372036854775807, "BatchMaxNodes": 9223372036854775807}""", 2)]
    [InlineData("""{"BatchMaxSize": "many", "BatchMaxNodes": -1}""", 2)]
    [InlineData("null", 2)]
    [InlineData(null, 2)]
    public void The_batches_of_the_IPFS_daemon_decide_how_many_imports_fit_a_gigabyte(string? settings, int expected)
    {
        var slots = new ImportSlots(
            Gigabyte, _ => Task.FromResult(settings ?? throw new ConfigKeyException("no such key")), _timeProvider, NullLogger.Instance);

        Assert.Equal(expected, Enumerable.Range(0, 40).Count(_ => slots.EnterAsync(default).IsCompletedSuccessfully));
    }

    [Fact]
    public async Task Imports_take_turns_only_while_others_wait()
    {
        var slots = CreateTwoSlots();
        using ImportSlots.Slot first = await slots.EnterAsync(default), second = await slots.EnterAsync(default);
        _timeProvider.Advance(ImportSlots.Round);
        Assert.False(first.MustYield(isIdle: true));

        var waiting = slots.EnterAsync(default);
        Assert.Equal((true, false), (first.MustYield(isIdle: false), second.MustYield(isIdle: true)));
        first.Dispose();
        using var third = await waiting.WaitAsync(Timeout);

        Assert.False(slots.EnterAsync(default).IsCompleted);
        Assert.Equal((false, true), (third.MustYield(isIdle: false), second.MustYield(isIdle: false)));
    }

    [Fact]
    public async Task A_long_queue_shortens_the_turns()
    {
        var slots = CreateTwoSlots();
        Task<ImportSlots.Slot>[] entering = [.. Enumerable.Range(0, 10).Select(_ => slots.EnterAsync(default))];

        _timeProvider.Advance(ImportSlots.Round / 4);

        Assert.True((await entering[0]).MustYield(isIdle: false));
    }

    [Fact]
    public async Task A_cancelled_import_leaves_its_place_to_the_next()
    {
        var slots = CreateTwoSlots();
        using ImportSlots.Slot first = await slots.EnterAsync(default), second = await slots.EnterAsync(default);
        using var leaving = new CancellationTokenSource();
        Task<ImportSlots.Slot> cancelled = slots.EnterAsync(leaving.Token), next = slots.EnterAsync(default);

        await leaving.CancelAsync();
        first.Dispose();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        (await next.WaitAsync(Timeout)).Dispose();
    }

    private ImportSlots CreateTwoSlots() => new(new(0), _ => Task.FromResult("{}"), _timeProvider, NullLogger.Instance);
}
