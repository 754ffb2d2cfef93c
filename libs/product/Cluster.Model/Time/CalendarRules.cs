using System.Globalization;

namespace Cluster.Model;

/// <summary>
/// The rules that thin out a series of backups or versions. Each keeps the newest item of a number of periods. Only periods with an item
/// count, as in restic, so a series that has stopped loses nothing more.
/// </summary>
/// <param name="Daily">The number of days whose newest item stays.</param>
/// <param name="Weekly">The same for weeks, which begin on Monday.</param>
/// <param name="Monthly">The same for months.</param>
public readonly record struct CalendarRules(int Daily = 0, int Weekly = 0, int Monthly = 0)
{
    public bool IsSet => Daily > 0 || Weekly > 0 || Monthly > 0;

    /// <summary>Lists the items that stay. One that several rules keep is listed several times.</summary>
    public IEnumerable<T> Keep<T>(IReadOnlyList<T> newestFirst, Func<T, DateTimeOffset> getTime, TimeZoneInfo zone)
    {
        return TakePeriods(Daily, static time => (time.Year, time.DayOfYear))
            .Concat(TakePeriods(Weekly, static time => (ISOWeek.GetYear(time), ISOWeek.GetWeekOfYear(time))))
            .Concat(TakePeriods(Monthly, static time => (time.Year, time.Month)));

        // A rule that has places left also keeps the oldest item, so that the history reaches back as far as it can.
        IEnumerable<T> TakePeriods(int count, Func<DateTime, (int, int)> getPeriod) => newestFirst
            .DistinctBy(item => getPeriod(TimeZoneInfo.ConvertTime(getTime(item), zone).DateTime))
            .Concat(newestFirst.TakeLast(1))
            .Take(count);
    }
}
