using Cluster.CommandLine;

namespace Cluster.Ctl.Output;

/// <summary>Shows pins, bytes and the time left on one line of a terminal, which is cleared at the end. Not thread-safe.</summary>
internal sealed class ProgressBar(TextWriter terminal, TimeProvider timeProvider) : IDisposable
{
    private const int Width = 16;

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);

    private (long At, double Pins, long Bytes)? _first;
    private long _shownAt;
    private int _shownLength;

    /// <summary>Creates a bar on standard error. It shows nothing if that is no terminal, or beside JSON.</summary>
    public static ProgressBar Create(Invocation invocation, CtlContext context) =>
        new(context.Json || !invocation.Channels.IsErrorTerminal ? TextWriter.Null : invocation.Error, context.Clock);

    /// <summary>Updates the line. Share and time left follow the bytes, or the pins while the total of bytes is unknown (0).</summary>
    /// <remarks>If the job knows its own time left, that is shown instead.</remarks>
    public void Report(double pins, long totalPins, long bytes = -1, long totalBytes = 0, string? stage = null, long secondsLeft = 0)
    {
        var now = timeProvider.GetTimestamp();
        var first = _first ??= (now, pins, bytes);
        if (_shownLength > 0 && timeProvider.GetElapsedTime(_shownAt, now) < MinInterval)
            return;
        var (done, total, start) = totalBytes > 0 ? (bytes, totalBytes, first.Bytes) : (pins, totalPins, first.Pins);
        var share = total > 0 ? Math.Clamp(done / total, 0, 1) : 0;
        var line = $" [{new string('=', (int)(share * Width)),-Width}] {(long)pins}/{totalPins} pins";
        if (bytes != -1)
            line += ", " + FormatBytes(bytes);
        if (totalBytes > 0)
            line += " of " + FormatBytes(totalBytes);

        // A job may have run before this command, so only the progress seen here gives its rate.
        if (secondsLeft > 0)
            line += $", {FormatDuration(secondsLeft)} left";
        else if (done > start && done < total)
            line += $", {FormatDuration(timeProvider.GetElapsedTime(first.At, now).TotalSeconds * (total - done) / (done - start))} left";
        else if (stage is not null)
            line += ", " + stage;
        Show(line, now);
    }

    /// <summary>Updates the line for work whose total is unknown.</summary>
    public void ReportText(string text)
    {
        var now = timeProvider.GetTimestamp();
        if (_shownLength == 0 || timeProvider.GetElapsedTime(_shownAt, now) >= MinInterval)
            Show(" " + text, now);
    }

    private void Show(string line, long now)
    {
        terminal.Write("\r" + line.PadRight(_shownLength));
        terminal.Flush();
        _shownAt = now;
        _shownLength = line.Length;
    }

    /// <summary>Removes the line, so that other output can follow. The next report shows it again.</summary>
    public void Clear()
    {
        if (_shownLength == 0)
            return;
        terminal.Write("\r" + new string(' ', _shownLength) + "\r");
        terminal.Flush();
        _shownLength = 0;
    }

    public void Dispose() => Clear();

    private static string FormatBytes(long bytes) => HumanReadable.Bytes((ulong)Math.Max(0, bytes));

    private static string FormatDuration(double seconds) => (long)Math.Ceiling(seconds) switch
    {
        < 60 and var left => $"{left}s",
        < 3600 and var left => $"{left / 60}m{left % 60:00}s",
        var left => $"{left / 3600}h{left / 60 % 60:00}m",
    };
}
