using Cluster.Consensus.Figures;
using Grpc.Core;

namespace Cluster.Consensus.Tests.PublicApi;

public sealed class SharedResultTests
{
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly List<TaskCompletionSource<string>> _runs = [];
    private readonly SharedResult<string> _shared;

    public SharedResultTests() => _shared = new(ComputeAsync, 10, _timeProvider);

    [Fact]
    public async Task Callers_share_one_computation_that_belongs_to_none_of_them()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _shared.GetAsync(new CancellationToken(canceled: true)));
        await CompleteAsync("first");
        _timeProvider.Advance(TimeSpan.FromMilliseconds(999));
        Assert.Equal(("first", 1), (await _shared.GetAsync(default), _runs.Count));
    }

    [Fact]
    public async Task A_slow_computation_is_rare_and_holds_nobody_up()
    {
        Assert.Null(await GetAfterAsync(0));
        await CompleteAsync("first");
        Assert.Equal(("first", 1), (await GetAfterAsync(19), _runs.Count));
        Assert.Equal(("first", 2), (await GetAfterAsync(0), _runs.Count));
        await CompleteAsync("second");

        // Yesterday's count says nothing about today.
        Assert.Null(await GetAfterAsync(86400));
    }

    [Fact]
    public async Task An_error_replaces_the_value_for_a_second()
    {
        await CompleteAsync("first");
        await GetAfterAsync(1);
        var failing = _shared.GetAsync(default);
        _runs[1].SetException(new RpcException(new(StatusCode.Internal, "broken")));
        Assert.Equal("broken", (await Assert.ThrowsAsync<RpcException>(() => failing)).Status.Detail);
        Assert.Null(await GetAfterAsync(0));
        await CompleteAsync("second");
    }

    private Task<string> ComputeAsync()
    {
        _runs.Add(new());
        return _runs[^1].Task;
    }

    private async Task CompleteAsync(string value)
    {
        var waiting = _shared.GetAsync(default);
        _runs[^1].SetResult(value);
        Assert.Equal(value, await waiting);
    }

    private async Task<string?> GetAfterAsync(int seconds)
    {
        _timeProvider.Advance(TimeSpan.FromSeconds(seconds));
        var waiting = _shared.GetLatestAsync(default);
        _timeProvider.Advance(TimeSpan.FromSeconds(2));
        return (await waiting)?.Value;
    }
}
