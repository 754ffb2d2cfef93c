using Cluster.Consensus.Peering;
using Cluster.Model;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Tests of peers whose clocks differ.</summary>
public sealed class PeerClockTests
{
    private static readonly TimeSpan PingLife = TimeSpan.FromSeconds(30);

    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(120)).Token;
    private readonly FakeTimeProvider _time = new();
    private readonly CapturingLoggerFactory _log = new();

    [Fact]
    public async Task A_peer_whose_clock_is_wrong_sees_the_others_and_is_seen()
    {
        await using var right = await PeeringTestPeer.StartAsync();
        var shifted = new ShiftedTimeProvider(TimeProvider.System) { Shift = TimeSpan.FromMinutes(20) };
        await using var wrong = await PeeringTestPeer.StartAsync(clock: shifted);
        right.Peering.Metrics.Publish([Ping(right.Id, GoTime.Now(TimeProvider.System), PingLife)]);
        wrong.Peering.Metrics.Publish([Ping(wrong.Id, GoTime.Now(shifted), PingLife)]);
        using var atRight = right.Peering.Metrics.Read();
        using var atWrong = wrong.Peering.Metrics.Read();

        await right.DialAsync(wrong, _limit);

        await atRight.Batches.ReadAsync(_limit);
        await atWrong.Batches.ReadAsync(_limit);
        Assert.Equal(wrong.Id, Assert.Single(right.Latest.Latest("ping")).Peer);
        Assert.Equal(right.Id, Assert.Single(wrong.Latest.Latest("ping")).Peer);
        var finding = Assert.Single(await new ConnectionDiagnosis(wrong.Peering).RunAsync([right.Id], _limit));
        Assert.Matches($"^the clock of {right.Id} is 2[0-9.]+ minutes behind", finding.Description);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_trusted_peer_publishes_for_others_and_has_a_vote_on_the_time(bool isTrusted)
    {
        await using var peer = await PeeringTestPeer.StartAsync(prepare: p => p.Replica.TrustAll = isTrusted);
        var late = new ShiftedTimeProvider(TimeProvider.System) { Shift = TimeSpan.FromMinutes(-20) };
        await using var other = await PeeringTestPeer.StartAsync(clock: late);
        var ping = Ping(other.Id, GoTime.Now(late), TimeSpan.FromMinutes(2));
        other.Peering.Metrics.Publish([ping]);
        using var received = peer.Peering.Metrics.Read();
        await other.DialAsync(peer, _limit);
        await received.Batches.ReadAsync(_limit);

        var forged = Ping(TestPeer.Id(7), GoTime.Now(TimeProvider.System), TimeSpan.FromHours(1)) with { Name = "freespace" };
        other.Peering.Metrics.Publish([forged, ping with { Name = "last" }]);
        while (peer.Latest.Latest("last").Count == 0)
            await received.Batches.ReadAsync(_limit);

        Assert.Equal(isTrusted, peer.Latest.Latest("freespace").Count > 0);
        Assert.Equal(isTrusted, peer.Peering.Metrics.ClockLead > TimeSpan.Zero);
    }

    [Theory]
    [InlineData(10, "10 minutes ahead of")]
    [InlineData(-10, "10 minutes behind")]
    public void A_clock_that_is_minutes_off_is_named_once_and_its_metrics_expire_in_time(int minutes, string named)
    {
        var clocks = new PeerClocks(PingLife, _time, _log.CreateLogger("monitor"));
        var peer = TestPeer.Id(1);
        for (var i = 0; i < 10; i++)
        {
            var sent = GoTime.Now(_time).Add(GoDuration.FromTimeSpan(TimeSpan.FromMinutes(minutes)));
            var remaining = clocks.Correct(Ping(peer, sent, PingLife)).Expire - GoTime.Now(_time).UnixNanoseconds;
            var space = clocks.Correct(Ping(peer, sent, PingLife) with { Name = "freespace" }).Expire - GoTime.Now(_time).UnixNanoseconds;
            if (i > 2 || minutes < 0)
                Assert.Equal((30, 30), (remaining / 1_000_000_000, space / 1_000_000_000));
            _time.Advance(PingLife / 2);
        }

        Assert.Contains(named, Assert.Single(_log.Lines).Text, StringComparison.Ordinal);
        Assert.Equal(LogLevel.Error, _log.Lines[0].Level);
    }

    [Theory]
    [InlineData(20, -20)]
    [InlineData(20, -20, -20, 0)]
    [InlineData(0, -20, 0)]
    [InlineData(0, 20, 20)]
    public void This_machines_clock_is_ahead_if_most_others_are_behind(int lead, params int[] minutes)
    {
        var clocks = new PeerClocks(PingLife, _time, _log.CreateLogger("monitor"));
        for (var i = 0; i < 3; i++)
        {
            _time.Advance(PingLife / 2);
            for (var peer = 0; peer < minutes.Length; peer++)
                clocks.Correct(Ping(TestPeer.Id(peer), GoTime.Now(_time).Add(GoDuration.FromTimeSpan(TimeSpan.FromMinutes(minutes[peer]))), PingLife));
        }

        Assert.Equal(TimeSpan.FromMinutes(lead), clocks.Lead());
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(TimeSpan.Zero, clocks.Lead());
    }

    [Theory]
    [InlineData(0, 0, 3)]
    [InlineData(5, 0, 3)]
    public void The_first_ping_after_a_jump_ahead_lasts_a_quarter_of_an_hour(int earlierPings, int hoursBefore, int hoursAfter)
    {
        var clocks = new PeerClocks(PingLife, _time, _log.CreateLogger("monitor"));
        for (var i = 0; i < earlierPings; i++)
            Receive(hoursBefore);

        Assert.Equal(PingLife + TimeSpan.FromMinutes(15), Receive(hoursAfter));

        TimeSpan Receive(int hours)
        {
            _time.Advance(PingLife / 2);
            var ping = Ping(TestPeer.Id(1), GoTime.Now(_time).Add(GoDuration.FromTimeSpan(TimeSpan.FromHours(hours))), PingLife);
            return TimeSpan.FromTicks((clocks.Correct(ping).Expire - GoTime.Now(_time).UnixNanoseconds) / TimeSpan.NanosecondsPerTick);
        }
    }

    [Theory]
    [InlineData(0, -3, 0)]
    [InlineData(0, -3, -1)]
    [InlineData(3, 0, 0)]
    public void The_first_ping_after_a_clock_is_set_right_has_the_usual_life(int localHours, int sentHours, int sentHoursAfter)
    {
        var local = new ShiftedTimeProvider(_time) { Shift = TimeSpan.FromHours(localHours) };
        var clocks = new PeerClocks(PingLife, local, _log.CreateLogger("monitor"));
        for (var i = 0; i < 5; i++)
            Receive(sentHours);

        local.Shift = TimeSpan.Zero;

        Assert.Equal(PingLife, Receive(sentHoursAfter));

        TimeSpan Receive(int hours)
        {
            _time.Advance(PingLife / 2);
            var ping = Ping(TestPeer.Id(1), GoTime.Now(_time).Add(GoDuration.FromTimeSpan(TimeSpan.FromHours(hours))), PingLife);
            return TimeSpan.FromTicks((clocks.Correct(ping).Expire - GoTime.Now(local).UnixNanoseconds) / TimeSpan.NanosecondsPerTick);
        }
    }

    [Fact]
    public void Peers_with_other_intervals_restarts_and_lost_pings_have_right_clocks()
    {
        var clocks = new PeerClocks(PingLife, _time, _log.CreateLogger("monitor"));
        var peer = TestPeer.Id(1);
        foreach (var (seconds, interval) in new[] { (15, 15), (15, 15), (45, 15), (15, 15), (3, 300), (300, 300), (600, 300), (300, 300), (7, 15), (15, 15), (15, 15) })
        {
            _time.Advance(TimeSpan.FromSeconds(seconds));
            var ping = Ping(peer, GoTime.Now(_time), TimeSpan.FromSeconds(2 * interval));
            Assert.Equal(ping, clocks.Correct(ping));
        }

        Assert.Empty(_log.Lines);
    }

    [Theory]
    [InlineData(45)]
    [InlineData(300)]
    [InlineData(216_000)]
    public void Equal_gaps_between_pings_neither_prolong_them_nor_make_the_clock_wrong(int seconds)
    {
        var clocks = new PeerClocks(PingLife, _time, _log.CreateLogger("monitor"));
        for (var i = 0; i < 5; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(seconds));
            var ping = Ping(TestPeer.Id(1), GoTime.Now(_time), PingLife);
            Assert.Equal(ping, clocks.Correct(ping));
        }

        Assert.Empty(clocks.GetWrong());
    }

    [Theory]
    [InlineData(35)]
    [InlineData(45)]
    [InlineData(65)]
    [InlineData(100)]
    public void Pings_that_a_flapping_link_delays_make_no_clock_wrong(int outage)
    {
        var clocks = new PeerClocks(PingLife, _time, _log.CreateLogger("monitor"));
        var queued = new List<Metric>();
        for (var second = 0; second < 1000; second++, _time.Advance(TimeSpan.FromSeconds(1)))
        {
            if (second % 15 == 0)
                queued.Add(Ping(TestPeer.Id(1), GoTime.Now(_time), PingLife));
            if (second % (outage + 20) >= 20)
                continue;
            queued.ForEach(ping => clocks.Correct(ping));
            queued.Clear();
            Assert.Empty(clocks.GetWrong());
            Assert.Equal(TimeSpan.Zero, clocks.Lead());
        }

        Assert.Empty(_log.Lines);
    }

    private static Metric Ping(PeerId peer, GoTime sent, TimeSpan life) =>
        new() { Name = "ping", Peer = peer, Valid = true, Expire = sent.Add(GoDuration.FromTimeSpan(life)).UnixNanoseconds };
}
