using System.Globalization;

namespace Cluster.Model.Tests;

/// <summary>Compares the durations and the calendar rules of limits with simple models, for random input.</summary>
public sealed class RetentionPropertyTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void A_duration_is_the_sum_of_its_parts_in_any_order()
    {
        (string Unit, long Seconds)[] units = [("w", 604_800), ("d", 86_400), ("h", 3600), ("m", 60), ("s", 1)];
        for (var round = 0; round < 2000; round++)
        {
            var parts = Array.ConvertAll(_random.GetItems(units, _random.Next(1, 5)), unit => (unit, Halves: _random.Next(2000)));
            var text = string.Concat(parts.Select(part => (part.Halves / 2.0).ToString(CultureInfo.InvariantCulture) + part.unit.Unit));

            Assert.True(GoDuration.TryParseWithDays(text, out var duration), text);
            Assert.Equal(parts.Sum(part => part.Halves * part.unit.Seconds) * 500_000_000, duration.Nanoseconds);
        }
    }

    [Theory]
    [InlineData("15251w")]
    [InlineData("106751d24h")]
    [InlineData("d")]
    [InlineData("1y")]
    public void A_duration_that_overflows_or_has_no_known_unit_is_rejected(string text) =>
        Assert.False(GoDuration.TryParseWithDays(text, out _));

    [Fact]
    public void Each_calendar_rule_keeps_the_newest_item_of_its_newest_periods()
    {
        for (var round = 0; round < 500; round++)
        {
            var times = CreateSeries();
            var rules = CreateRules();

            var expected = Keep(rules.Daily, static day => day)
                .Concat(Keep(rules.Weekly, static day => day.AddDays(-(((int)day.DayOfWeek + 6) % 7))))
                .Concat(Keep(rules.Monthly, static day => day.AddDays(1 - day.Day)));

            Assert.Equal(expected.Distinct().Order(), Apply(rules, times).Order());

            IEnumerable<DateTimeOffset> Keep(int count, Func<DateTime, DateTime> getStart)
            {
                var newest = times.GroupBy(time => getStart(time.UtcDateTime.Date)).Select(static period => period.Max()).ToList();
                return newest.Count < count ? newest.Append(times.Min()) : newest.OrderDescending().Take(count);
            }
        }
    }

    /// <summary>A worker applies the limits again after every change.</summary>
    [Fact]
    public void Calendar_rules_end_nothing_more_when_they_are_applied_again()
    {
        for (var round = 0; round < 500; round++)
        {
            var rules = CreateRules();
            var kept = Apply(rules, CreateSeries());

            Assert.Equal(kept, Apply(rules, kept));
        }
    }

    private static DateTimeOffset[] Apply(CalendarRules rules, DateTimeOffset[] times) =>
        [.. rules.Keep(times, static time => time, TimeZoneInfo.Utc).Distinct().OrderDescending()];

    private CalendarRules CreateRules() => new(_random.Next(6), _random.Next(6), _random.Next(6));

    /// <summary>Returns distinct times, the newest first, around the turn of a year with 53 weeks.</summary>
    private DateTimeOffset[] CreateSeries()
    {
        var end = new DateTimeOffset(2027, 1, 20, 0, 0, 0, TimeSpan.Zero);
        var hours = _random.Next(24, 10_000);
        return [.. Enumerable.Range(0, _random.Next(1, 40)).Select(_ => end.AddHours(-_random.Next(hours))).Distinct().OrderDescending()];
    }
}
