using Cluster.Contracts.V1;
using Cluster.Model;

namespace Cluster.Contracts;

/// <summary>Converts times. A missing <see cref="Time"/> is the zero time of Go, which means "never" or "unknown".</summary>
public static class TimeMapper
{
    /// <summary>Returns the message, or null for the zero time.</summary>
    public static Time? ToMessage(this GoTime time) => time.IsZero ? null : new Time { Seconds = time.UnixSeconds, Nanos = time.Nanosecond };

    /// <summary>Returns the time in UTC.</summary>
    public static GoTime ToModel(this Time? time) => time is null ? GoTime.Zero : GoTime.FromUnix(time.Seconds, time.Nanos);

    /// <summary>Returns the message of a time of .NET.</summary>
    public static Time ToMessage(this DateTimeOffset time)
    {
        var ticks = (time - DateTimeOffset.UnixEpoch).Ticks;
        var seconds = Math.DivRem(ticks, TimeSpan.TicksPerSecond, out var rest);
        if (rest < 0)
        {
            seconds--;
            rest += TimeSpan.TicksPerSecond;
        }

        return new Time { Seconds = seconds, Nanos = (int)(rest * TimeSpan.NanosecondsPerTick) };
    }

    /// <summary>
    /// Returns the time as .NET has it, or the Unix epoch if it is missing. Times outside the years 1 to 9999 are clamped, so that a
    /// client that counts in milliseconds by mistake causes no exception.
    /// </summary>
    public static DateTimeOffset ToDateTimeOffset(this Time? time)
    {
        if (time is null)
            return DateTimeOffset.UnixEpoch;
        var ticks = (Int128)time.Seconds * TimeSpan.TicksPerSecond + time.Nanos / TimeSpan.NanosecondsPerTick + DateTimeOffset.UnixEpoch.Ticks;
        return new DateTimeOffset((long)Int128.Clamp(ticks, DateTimeOffset.MinValue.Ticks, DateTimeOffset.MaxValue.Ticks), TimeSpan.Zero);
    }
}
