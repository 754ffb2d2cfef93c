using Cluster.Hosting.Sharing;

namespace Cluster.Hosting.Tests;

public sealed class FairShareTests
{
    private readonly FairShare<string> _share = new();
    private TimeSpan _now = TimeSpan.FromDays(400);

    [Fact]
    public void The_party_that_holds_least_goes_first_and_equal_ones_in_the_order_of_arrival()
    {
        _share.Take("ann", 2, _now);
        _share.Take("bob", 1, _now);
        foreach (var party in new[] { "ann", "dan", "bob", "cat", "dan" })
            _share.SetWaiting(party, true, _now);
        Assert.Equal(["dan", "cat", "bob", "ann"], _share.Waiting);
    }

    [Fact]
    public void One_slot_is_shared_by_time_and_not_by_starts()
    {
        var lengths = new Dictionary<string, TimeSpan> { ["quick"] = TimeSpan.FromMilliseconds(5), ["slow"] = TimeSpan.FromSeconds(5) };
        var held = lengths.Keys.ToDictionary(party => party, _ => TimeSpan.Zero);
        foreach (var party in lengths.Keys)
            _share.SetWaiting(party, true, _now);
        for (var end = _now + TimeSpan.FromMinutes(10); _now < end && _share.TryPeek(out var next);)
        {
            Hold(next, lengths[next]);
            held[next] += lengths[next];
        }

        Assert.InRange(held["quick"] / held["slow"], 0.9, 1.1);
    }

    [Fact]
    public void A_party_that_has_held_for_a_day_does_not_starve_among_newcomers()
    {
        _share.SetWaiting("heavy", true, _now);
        Hold("heavy", TimeSpan.FromDays(1));
        var minutes = 0;
        for (; minutes < 60; minutes++, _now += TimeSpan.FromMinutes(1))
        {
            _share.SetWaiting("new", true, _now);
            if (_share.Waiting.First() == "heavy")
                break;
            _share.SetWaiting("new", false, _now);
        }

        Assert.InRange(minutes, 1, 15);
    }

    [Fact]
    public void Only_a_party_that_holds_nothing_may_use_the_reserve()
    {
        _share.Take("ann", 10, _now);
        Assert.False(_share.Fits("ann", 1, capacity: 10, reserve: 2));
        Assert.True(_share.Fits("bob", 2, capacity: 10, reserve: 2));
        Assert.False(_share.Fits("bob", 3, capacity: 10, reserve: 2));
    }

    [Fact]
    public void A_party_that_neither_holds_nor_waits_is_forgotten()
    {
        _share.SetWaiting("ann", true, _now);
        Hold("ann", TimeSpan.FromSeconds(1));
        _share.SetWaiting("ann", false, _now);
        Assert.Equal((0, 0L, false), (_share.Parties, _share.Total, _share.TryPeek(out _)));
        Assert.Throws<ArgumentOutOfRangeException>(() => _share.Release("ann", 1, _now));
    }

    private void Hold(string party, TimeSpan time)
    {
        _share.Take(party, 1, _now);
        _now += time;
        _share.Release(party, 1, _now);
    }
}
