namespace KuboRpc.Tests;

public sealed class OriginDialerTests : KuboObserver, IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<(string Origin, TaskCompletionSource End)> _dials = [];
    private readonly List<KuboException> _failures = [];
    private readonly OriginDialer _dialer;

    public OriginDialerTests() => _dialer = new(ConnectAsync, this, _time);

    private IEnumerable<string> Dialled => _dials.Select(dial => dial.Origin);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    // This ends only if the dials that are still running get cancelled.
    public ValueTask DisposeAsync() => _dialer.DisposeAsync();

    public override void SwarmConnectFailed(KuboException failure) => _failures.Add(failure);

    [Fact]
    public void Pins_share_the_running_dial_of_an_address()
    {
        _dialer.Dial(["a", "b"]);
        _dialer.Dial(["b", "c"]);
        _dialer.Redial(["a", "b", "c"]);

        Assert.Equal(["a", "b", "c"], Dialled);
    }

    [Fact]
    public async Task A_failed_dial_is_reported_and_repeated_at_once_and_then_at_intervals()
    {
        _dialer.Dial(["a"]);
        await FailLastAsync();
        _dialer.Redial(["a"]);
        _time.Advance(TimeSpan.FromSeconds(15));
        await FailLastAsync();
        Assert.Equal(2, _failures.Count);

        _time.Advance(OriginDialer.RedialInterval - TimeSpan.FromSeconds(1));
        _dialer.Redial(["a"]);
        Assert.Equal(2, _dials.Count);

        _time.Advance(TimeSpan.FromSeconds(1));
        _dialer.Redial(["a"]);
        Assert.Equal(3, _dials.Count);
    }

    [Fact]
    public async Task A_new_pin_does_not_wait_for_the_interval_of_a_stalled_one()
    {
        _dialer.Redial(["a"]);
        await FailLastAsync();
        _dialer.Dial(["a"]);

        Assert.Equal(["a", "a"], Dialled);
    }

    [Fact]
    public void Only_the_first_origins_of_a_pin_are_dialled()
    {
        var origins = CreateOrigins(0, 1000);
        _dialer.Dial(origins);
        _dialer.Redial(origins);

        Assert.Equal(origins.Take(OriginDialer.MaxOrigins), Dialled);
    }

    [Fact]
    public async Task Stalled_pins_with_silent_origins_take_turns_and_leave_room_for_new_pins()
    {
        ForPins(0, _dialer.Redial);
        Assert.Equal(OriginDialer.MaxRedials, _dials.Count);

        await FailLastAsync();
        ForPins(0, _dialer.Redial);
        Assert.Equal(OriginDialer.MaxRedials + 1, Dialled.Distinct().Count());

        ForPins(150, _dialer.Dial);
        Assert.Equal(OriginDialer.MaxRedials + 1 + OriginDialer.MaxFirstDials, _dials.Count);
    }

    [Fact]
    public void New_pins_with_silent_origins_leave_room_for_stalled_pins()
    {
        ForPins(0, _dialer.Dial);
        _dialer.Redial(["a"]);

        Assert.Equal("a", Dialled.Last());
    }

    private static void ForPins(int first, Action<string[]> dial)
    {
        for (var pin = first; pin < first + 150; pin++)
            dial(CreateOrigins(pin));
    }

    private static string[] CreateOrigins(int pin, int count = OriginDialer.MaxOrigins) =>
        [.. Enumerable.Range(0, count).Select(number => $"{pin}.{number}")];

    private Task ConnectAsync(string origin, CancellationToken cancellationToken)
    {
        var end = new TaskCompletionSource();
        _dials.Add((origin, end));
        return end.Task.WaitAsync(cancellationToken);
    }

    // Outside the test's synchronization context, the dialer handles the failure before SetException returns.
    private Task FailLastAsync() => Task.Run(() => _dials[^1].End.SetException(new KuboUnreachableException("no route")));
}
