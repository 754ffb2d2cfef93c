using Libp2p.Transfers;

namespace Libp2p.Core.Tests;

public sealed class TransferWatchTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ProbedLiveness _neighbour;
    private bool _isFrozen;
    private int _probes;

    public TransferWatchTests() => _neighbour = new(ProbeAsync, _time);

    [Fact]
    public void A_frozen_neighbour_is_silent_after_ten_seconds()
    {
        _isFrozen = true;
        using var watch = Start();

        Pass(9);
        Assert.False(watch.Token.IsCancellationRequested);
        Pass(1);

        Assert.True(watch.Token.IsCancellationRequested);
        Assert.Equal((TransferVerdict.Silent, "no answer for 10 s"), (watch.ToException().Verdict, watch.Reason));
    }

    [Fact]
    public void A_neighbour_that_only_answers_probes_is_slow_and_then_stuck()
    {
        using var watch = Start();
        var slow = watch.WhenSlow;

        Pass(9);
        Assert.False(slow.IsCompleted);
        Pass(110);
        Assert.Equal((TransferVerdict.Slow, true, false), (watch.Verdict, slow.IsCompleted, watch.Token.IsCancellationRequested));
        Pass(1);

        Assert.Equal((TransferVerdict.Stuck, true), (watch.Verdict, watch.Token.IsCancellationRequested));
    }

    [Fact]
    public void A_transfer_that_crawls_for_a_day_does_not_fail()
    {
        using var watch = Start();

        for (var minute = 0; minute < 24 * 60; minute++)
        {
            Pass(60);
            watch.Advance();
        }

        Assert.Equal((TransferVerdict.Moving, false), (watch.Verdict, watch.WhenSlow.IsCompleted));
    }

    [Fact]
    public void A_transfer_whose_counter_moves_sends_no_probe()
    {
        using var watch = Start();
        watch.Follow(_neighbour, _time.GetTimestamp);

        Pass(300);

        Assert.Equal((TransferVerdict.Moving, 0), (watch.Verdict, _probes));
    }

    [Fact]
    public void Transfers_share_their_probes()
    {
        var watches = Enumerable.Range(0, 50).Select(_ => Start()).ToList();

        Pass(20);

        Assert.Equal(10, _probes);
        watches.ForEach(watch => watch.Dispose());
    }

    [Fact]
    public void A_suspended_watch_neither_probes_nor_counts_the_time()
    {
        _isFrozen = true;
        using var watch = Start();

        watch.Suspend();
        Pass(600);
        Assert.Equal(0, _probes);
        watch.Resume();
        Pass(9);
        Assert.False(watch.HasFailed);
        Pass(1);

        Assert.Equal(TransferVerdict.Silent, watch.Verdict);
    }

    [Fact]
    public void A_pause_of_the_own_process_is_not_the_silence_of_the_neighbour()
    {
        using var watch = Start();

        _time.Advance(TimeSpan.FromSeconds(30));
        Pass(20);

        Assert.False(watch.HasFailed);
    }

    [Fact]
    public void A_longer_stuck_timeout_does_not_delay_the_verdict_on_silence()
    {
        using var watch = Start();
        watch.StuckTimeout = TimeSpan.FromHours(1);

        Pass(600);
        Assert.False(watch.HasFailed);
        _isFrozen = true;
        Pass(10);

        Assert.Equal(TransferVerdict.Silent, watch.Verdict);
    }

    [Fact]
    public void A_neighbour_without_a_probe_is_never_silent()
    {
        using var watch = new TransferWatch(null, _time, CancellationToken.None);

        Pass(120);

        Assert.Equal(TransferVerdict.Stuck, watch.Verdict);
    }

    [Fact]
    public void Cancellation_by_the_caller_is_no_failure()
    {
        using var caller = new CancellationTokenSource();
        using var watch = new TransferWatch(_neighbour, _time, caller.Token);

        caller.Cancel();
        Pass(200);

        Assert.Equal((true, false, 0), (watch.Token.IsCancellationRequested, watch.HasFailed, _probes));
    }

    private TransferWatch Start() => new(_neighbour, _time, CancellationToken.None);

    private Task<bool> ProbeAsync(CancellationToken cancellationToken)
    {
        _probes++;
        return _isFrozen ? new TaskCompletionSource<bool>().Task.WaitAsync(cancellationToken) : Task.FromResult(true);
    }

    private void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
            _time.Advance(TimeSpan.FromSeconds(1));
    }
}
