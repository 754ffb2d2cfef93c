using System.Globalization;
using Cluster.Model;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Ctl.Output;

/// <summary>Formats sizes and time spans for people.</summary>
internal static class HumanReadable
{
    /// <summary>UTC to the second: <c>2026-03-01T12:00:00Z</c>.</summary>
    public static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z";

    public static string Time(Timestamp time) => Time(time.ToDateTimeOffset());

    /// <summary>Decimal units: <c>8.2 GB</c>, <c>52 GB</c>, <c>7 B</c>.</summary>
    public static string Bytes(ulong bytes) => Contracts.SizeText.Format(bytes);

    /// <summary>Returns a short age or time left for a table: <c>3m ago</c>, <c>in 2d</c>; empty for the zero time.</summary>
    public static string Age(GoTime time, GoTime now)
    {
        var seconds = time.UnixSeconds - now.UnixSeconds;
        var span = Math.Abs(seconds) switch
        {
            < 60 and var length => $"{length}s",
            < 3600 and var length => $"{length / 60}m",
            < 2 * 86400 and var length => $"{length / 3600}h",
            var length => $"{(length + 43200) / 86400}d",
        };
        return time.IsZero ? string.Empty : seconds > 0 ? "in " + span : span + " ago";
    }

    /// <summary>Returns a number with its noun: <c>1 pin</c>, <c>2 pins</c>.</summary>
    public static string Count(long count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    /// <summary>From <paramref name="now"/> to <paramref name="time"/>: <c>now</c>, <c>3 seconds ago</c>, <c>2 days from now</c>.</summary>
    public static string Relative(GoTime time, GoTime now)
    {
        const long minute = 60, hour = 60 * minute, day = 24 * hour, week = 7 * day, month = 30 * day, year = 12 * month;
        var difference = time.Subtract(now);
        var label = difference < GoDuration.Zero ? "ago" : "from now";
        var seconds = Math.Abs(difference.Nanoseconds == long.MinValue ? long.MaxValue : difference.Nanoseconds) / 1_000_000_000;
        return seconds switch
        {
            < 1 => "now",
            < 2 => $"1 second {label}",
            < minute => $"{seconds} seconds {label}",
            < 2 * minute => $"1 minute {label}",
            < hour => $"{seconds / minute} minutes {label}",
            < 2 * hour => $"1 hour {label}",
            < day => $"{seconds / hour} hours {label}",
            < 2 * day => $"1 day {label}",
            < week => $"{seconds / day} days {label}",
            < 2 * week => $"1 week {label}",
            < month => $"{seconds / week} weeks {label}",
            < 2 * month => $"1 month {label}",
            < year => $"{seconds / month} months {label}",
            < 18 * month => $"1 year {label}",
            < 2 * year => $"2 years {label}",
            < 37 * year => $"{seconds / year} years {label}",
            _ => $"a long while {label}",
        };
    }
}
