using System.Collections.Concurrent;
using Cluster.Connector.Stalls;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests;

/// <summary>The moments at which a stalled fetch gets each remedy.</summary>
public sealed class StallGuardTests
{
    private static readonly KuboPinRequest Request = new() { Cid = CidPrefix.V1.Sum(Multicodec.Raw, "stalled"u8) };

    private readonly RecordingTimeProvider _time = new();
    private readonly FakeFetch _fetch = new();
    private readonly StallGuard _guard;

    public StallGuardTests() => _guard = new(_fetch, _fetch, TimeSpan.FromSeconds(60), _time);

    [Fact]
    public async Task A_fetch_is_reconnected_once_after_ten_seconds_without_progress()
    {
        var pin = _guard.PinAsync(Request, _fetch);
        await PassAsync(9);
        _fetch.Progress!.Report(new(1, 100));
        await PassAsync(9);
        Assert.Equal(["pin"], _fetch.Calls);

        await PassAsync(30);
        _fetch.End.SetResult(KuboPinOutcome.Added);
        await pin;

        Assert.Equal(["pin", "reconnect"], _fetch.Calls);
        Assert.Equal(new KuboPinProgress(1, 100) { Help = KuboFetchHelp.Reconnected }, _fetch.Last);
    }

    [Fact]
    public async Task A_fetch_whose_bytes_were_arriving_is_reconnected_when_they_have_stopped()
    {
        (_fetch.Receiving = new()).SetResult(Reconnection.NotNeeded);
        var pin = _guard.PinAsync(Request, _fetch);
        await PassAsync(10);
        Assert.Equal(["pin", "reconnect"], _fetch.Calls);

        _fetch.Receiving = null;
        await PassAsync(20);
        _fetch.End.SetResult(KuboPinOutcome.Added);
        await pin;

        Assert.Equal(["pin", "reconnect", "reconnect"], _fetch.Calls);
    }

    [Fact]
    public async Task The_origins_of_a_fetch_are_dialled_again_only_while_it_has_no_progress()
    {
        _ = _guard.PinAsync(Request with { Origins = ["/ip4/192.0.2.1/tcp/4001"] });
        await PassAsync(3);
        Assert.Equal(["pin", "redial", "redial"], _fetch.Calls);

        _fetch.Calls.Clear();
        for (var blocks = 2; blocks < 30; blocks++)
        {
            _fetch.Progress!.Report(new(blocks, 0));
            await PassAsync(1);
        }

        Assert.Empty(_fetch.Calls);
        await PassAsync(1);
        Assert.Equal(["redial"], _fetch.Calls);
    }

    [Fact]
    public async Task An_update_keeps_its_connection_while_it_cannot_report_progress()
    {
        _ = _guard.PinAsync(Request with { UpdateFrom = Request.Cid });
        await PassAsync(69);
        Assert.Equal(["pin"], _fetch.Calls);
        await PassAsync(1);
        Assert.Equal(["pin", "reconnect"], _fetch.Calls);
    }

    [Theory]
    [InlineData(9, "pin copy pin pin copy")]
    [InlineData(11, "pin copy pin pin")]
    public async Task After_a_timeout_the_next_pins_are_copied_at_once_for_a_while(int minutes, string calls)
    {
        await TimeOutAsync();

        // The supplied bytes may be only a part of the copy, so they must not pass for its size.
        Assert.Equal(new KuboPinProgress(0, 0) { Help = KuboFetchHelp.BlocksSupplied }, _fetch.Last);
        _time.Advance(TimeSpan.FromMinutes(minutes));
        _fetch.End = new();
        _ = _guard.PinAsync(Request);
        await PassAsync(1);
        Assert.Equal(calls.Split(' '), _fetch.Calls);
    }

    [Fact]
    public async Task A_pin_that_does_not_notice_the_supplied_blocks_is_requested_again()
    {
        await TimeOutAsync();
        _fetch.Calls.Clear();
        _fetch.End = new();
        var pin = _guard.PinAsync(Request);
        await PassAsync(1);

        _fetch.End = new();
        _fetch.End.SetResult(KuboPinOutcome.Added);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(KuboPinOutcome.Added, await pin);
        Assert.Equal(["pin", "copy", "pin"], _fetch.Calls);
    }

    [Fact]
    public async Task Nothing_is_reconnected_while_another_fetch_receives_blocks()
    {
        _ = _guard.PinAsync(Request);
        var other = _fetch.Progress!;
        _ = _guard.PinAsync(Request);
        for (var blocks = 2; blocks < 30; blocks++)
        {
            other.Report(new(blocks, 0));
            await PassAsync(1);
        }

        Assert.DoesNotContain("reconnect", _fetch.Calls);
        await PassAsync(15);
        Assert.Contains("reconnect", _fetch.Calls);
    }

    [Fact]
    public async Task Content_that_no_peer_has_keeps_the_error_of_the_IPFS_daemon()
    {
        _fetch.HasHolder = false;

        await Assert.ThrowsAsync<KuboTimeoutException>(TimeOutAsync);

        Assert.Equal(["pin", "copy"], _fetch.Calls);
        Assert.Null(_fetch.Last);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Pins_that_are_ended_before_their_timeout_add_up_if_a_peer_has_them(bool hasHolder)
    {
        _fetch.HasHolder = hasHolder;
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.DoesNotContain("copy", _fetch.Calls);
            using var evicted = new CancellationTokenSource();
            var pin = _guard.PinAsync(Request, null, evicted.Token);
            for (var second = 0; second < 30 && !_fetch.Calls.Contains("copy"); second++)
                await PassAsync(1);
            await evicted.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => pin);
        }

        Assert.Equal(hasHolder, _fetch.Calls.Contains("copy"));
    }

    private async Task TimeOutAsync()
    {
        var pin = _guard.PinAsync(Request, _fetch);
        (var first, _fetch.End) = (_fetch.End, new());
        _fetch.End.SetResult(KuboPinOutcome.Added);
        first.SetException(new KuboTimeoutException("context canceled", KuboErrorCause.NoProgress));
        await pin;
    }

    private async Task PassAsync(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await _time.SleeperAsync();
        }
    }

    private sealed class FakeFetch : IKuboRepository, IStallRemedies, IProgress<KuboPinProgress>
    {
        public ConcurrentQueue<string> Calls { get; } = [];

        public TaskCompletionSource<Reconnection>? Receiving { get; set; }

        public bool HasHolder { get; set; } = true;

        public TaskCompletionSource<KuboPinOutcome> End { get; set; } = new();

        public IProgress<KuboPinProgress>? Progress { get; private set; }

        public KuboPinProgress? Last { get; private set; }

        public void Report(KuboPinProgress value) => Last = value;

        public Task<KuboPinOutcome> PinAsync(
            KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
        {
            Calls.Enqueue("pin");
            Progress = progress;
            return End.Task.WaitAsync(cancellationToken);
        }

        public void RedialOrigins(KuboPinRequest request) => Calls.Enqueue("redial");

        public Task<Reconnection> ReconnectAsync(KuboPinRequest request, CancellationToken cancellationToken)
        {
            Calls.Enqueue("reconnect");
            return Receiving?.Task ?? Task.FromResult(HasHolder ? Reconnection.Made : Reconnection.NoHolder);
        }

        public Task<bool> CopyAsync(KuboPinRequest request, Action<int> onReceived, CancellationToken cancellationToken)
        {
            Calls.Enqueue("copy");
            if (HasHolder)
                onReceived(7);
            return Task.FromResult(HasHolder);
        }

        public Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken) => throw new NotSupportedException();

        public ulong? TakeImportedPin(Cid cid) => throw new NotSupportedException();
    }
}
