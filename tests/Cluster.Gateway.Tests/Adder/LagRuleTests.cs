using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;

namespace Cluster.Gateway.Tests.Adder;

public sealed class LagRuleTests
{
    [Theory]
    [InlineData(1, "2 9", "")]
    [InlineData(1, "2 10", "1")]
    [InlineData(1, "0 7", "")]
    [InlineData(1, "12 2 12", "0 2")]
    [InlineData(2, "2 3600", "")]
    [InlineData(2, "2 100 205", "")]
    [InlineData(2, "2 100 206", "2")]
    [InlineData(3, "2 3600", "")]
    public void A_peer_beyond_the_minimum_may_take_twice_as_long_plus_five_seconds(int required, string busySeconds, string dropped)
    {
        var peers = busySeconds.Split(' ').Select(int.Parse).Select(seconds => Busy(seconds)).ToArray();
        Assert.Equal(dropped, string.Join(' ', Find(required, peers)));
    }

    [Theory]
    [InlineData("2 100 100", "012", "")]
    [InlineData("2 3 100", "012", "2")]
    [InlineData("2 3 100", "02", "")]
    [InlineData("2 100", "0", "1")]
    public void The_two_fastest_candidates_for_a_second_copy_are_never_dropped(string busySeconds, string candidates, string dropped)
    {
        var peers = busySeconds.Split(' ').Index().ToDictionary(each => each.Index, each => Busy(int.Parse(each.Item)));
        var rule = new LagRule(1, TimeSpan.Zero, TimeSpan.Zero);

        Assert.Equal(dropped, string.Join(' ', rule.FindLaggards(peers, _ => false, [.. candidates.Select(digit => digit - '0')])));
    }

    [Theory]
    [InlineData(119, false)]
    [InlineData(120, true)]
    public void A_peer_that_stands_still_for_two_minutes_cannot_take_a_second_copy(int seconds, bool isStuck) =>
        Assert.Equal(isStuck, new LagRule(1, TimeSpan.Zero, TimeSpan.Zero).IsStuck(new() { StandstillMillis = seconds * 1000 }));

    [Theory]
    [InlineData(9, 0, false)]
    [InlineData(10, 0, true)]
    [InlineData(10, 5, false)]
    public void In_a_long_upload_it_may_stand_still_for_ten_seconds_and_to_pin(int standstill, int pinningSeconds, bool isDropped)
    {
        var peers = new Dictionary<int, DestinationProgress> { [0] = Busy(3000), [1] = Busy(3001, standstill) };
        var rule = new LagRule(1, TimeSpan.Zero, TimeSpan.FromSeconds(pinningSeconds));
        Assert.Equal(isDropped ? [1] : [], rule.FindLaggards(peers, static _ => false));
    }

    [Fact]
    public void No_peer_is_dropped_in_favour_of_one_that_stands_still() => Assert.Empty(Find(1, Busy(3, standstill: 3), Busy(60)));

    [Fact]
    public void No_peer_is_dropped_in_favour_of_an_untrusted_one() =>
        Assert.Empty(Find(1, new DestinationProgress { Untrusted = true, Ended = true }, Busy(60)));

    [Fact]
    public void A_peer_that_has_finished_is_never_dropped() =>
        Assert.Empty(Find(1, Busy(1), new DestinationProgress { BusyMillis = 60_000, Ended = true }));

    [Fact]
    public void A_peer_that_was_dropped_recently_gets_only_one_further_second()
    {
        var peers = new Dictionary<int, DestinationProgress> { [0] = Busy(1), [1] = Busy(4), [2] = Busy(4) };
        Assert.Equal([2], new LagRule(1, TimeSpan.Zero, TimeSpan.Zero).FindLaggards(peers, static peer => peer == 2));
    }

    private static DestinationProgress Busy(int seconds, int standstill = 0) =>
        new() { BusyMillis = seconds * 1000L, StandstillMillis = standstill * 1000L };

    private static IReadOnlyList<int> Find(int required, params DestinationProgress[] peers) =>
        new LagRule(required, SourceTime: TimeSpan.FromSeconds(1), PinningTime: TimeSpan.Zero)
            .FindLaggards(peers.Index().ToDictionary(), static _ => false);
}
