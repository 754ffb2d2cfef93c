using Cluster.Consensus.Serving;
using Libp2p.Transfers;

namespace Cluster.Consensus.Tests;

public sealed class LinkProbeTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _answer = new();
    private readonly ProbedLiveness _peer;

    public LinkProbeTests() => _peer = new(static _ => Task.FromResult(false), _time);

    [Fact]
    public async Task A_link_whose_ping_returns_at_once_explains_no_silence()
    {
        var probe = ProbeAsync(default);
        _peer.MarkHeard();
        _answer.SetResult();
        Assert.False(await probe);
    }

    [Fact]
    public async Task A_link_is_slow_if_bytes_arrive_while_its_ping_is_overdue()
    {
        var probe = ProbeAsync(default);
        while (!probe.IsCompleted)
        {
            _peer.MarkHeard();
            await PassSecondAsync();
        }

        Assert.True(await probe);
    }

    [Fact]
    public async Task A_silent_peer_gets_no_verdict()
    {
        using var caller = new CancellationTokenSource();
        var probe = ProbeAsync(caller.Token);
        for (var i = 0; i < 100; i++)
            await PassSecondAsync();
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => probe);
    }

    private Task<bool> ProbeAsync(CancellationToken cancellationToken)
    {
        _time.Advance(TimeSpan.FromDays(1));
        return LinkProbe.IsSlowAsync(_answer.Task.WaitAsync, _peer, _time, cancellationToken);
    }

    private async Task PassSecondAsync()
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        await Task.Yield();
    }
}
