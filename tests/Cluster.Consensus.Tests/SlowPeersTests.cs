using Cluster.Consensus.PeerCalls;
using Libp2p.Transfers;

namespace Cluster.Consensus.Tests;

public sealed class SlowPeersTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly SlowPeers _slow;
    private TimeSpan? _silence;

    public SlowPeersTests() => _slow = new(_ => _silence, _time);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(9)]
    public async Task A_peer_whose_answer_came_late_is_awaited_the_next_time_and_is_never_silent(int queueSeconds)
    {
        var (first, second) = (new TaskCompletionSource<int>(), new TaskCompletionSource<int>());

        // Outside the test's synchronization context, the late answer is recorded before SetResult returns.
        var missed = await Task.Factory.StartNew(() => CallAsync(first.Task), default, TaskCreationOptions.None, TaskScheduler.Default);
        _time.Advance(SlowPeers.MinPatience);
        await Assert.ThrowsAsync<TimeoutException>(() => missed);
        _time.Advance((queueSeconds * Second) - SlowPeers.MinPatience);
        Assert.False(_slow.IsSilent(TestPeer.Self));
        await Task.Run(() => first.SetResult(1));

        var awaited = CallAsync(second.Task);
        _time.Advance(queueSeconds * Second);
        second.SetResult(2);

        Assert.Equal(2, await awaited);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.False(_slow.IsSilent(TestPeer.Self));
    }

    [Theory]
    [InlineData(null, 10)]
    [InlineData(10, 10)]
    [InlineData(9, 120)]
    public async Task A_peer_that_owes_an_answer_is_silent_only_later_while_other_bytes_arrive(int? silentSeconds, int limitSeconds)
    {
        _silence = silentSeconds * Second;
        var missed = CallAsync(new TaskCompletionSource<int>().Task);
        _time.Advance(SlowPeers.MinPatience);
        await Assert.ThrowsAsync<TimeoutException>(() => missed);

        _time.Advance(((limitSeconds - 1) * Second) - SlowPeers.MinPatience);
        Assert.False(_slow.IsSilent(TestPeer.Self));
        _time.Advance(Second);
        Assert.True(_slow.IsSilent(TestPeer.Self));

        await CallAsync(Task.FromResult(1));
        Assert.False(_slow.IsSilent(TestPeer.Self));
    }

    [Fact]
    public async Task Only_one_call_to_a_silent_peer_goes_on_in_the_background()
    {
        var tokens = new List<CancellationToken>();
        for (var call = 0; call < 3; call++)
        {
            var missed = _slow.CallAsync(TestPeer.Self, HangAsync, default);
            _time.Advance(SlowPeers.MinPatience);
            await Assert.ThrowsAsync<TimeoutException>(() => missed);
        }

        Assert.Equal([false, true, true], tokens.Select(static token => token.IsCancellationRequested));
        _time.Advance(TransferWatch.DefaultStuckTimeout);
        Assert.True(tokens[0].IsCancellationRequested);

        Task<int> HangAsync(CancellationToken token)
        {
            tokens.Add(token);
            return new TaskCompletionSource<int>().Task.WaitAsync(token);
        }
    }

    private Task<int> CallAsync(Task<int> answer) => _slow.CallAsync(TestPeer.Self, answer.WaitAsync, default);
}
