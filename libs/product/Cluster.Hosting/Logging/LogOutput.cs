using System.Buffers;
using System.Text;
using Cluster.CommandLine.Platform;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Logging;

/// <summary>
/// Destination of the log lines of a process: standard error unless the <c>GOLOG_*</c> variables choose another. Lines are never cut, so that those of several
/// processes on one stream do not mix.
/// </summary>
public sealed class LogOutput : IDisposable
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? line;

    private readonly Lock gate = new();
    private readonly IReadOnlyList<Stream> streams;
    private readonly IReadOnlyList<KeyValuePair<string, string>> labels;
    private readonly LogFormat format;
    private readonly TimeProvider clock;
    private readonly LogBuffer? buffer;

    /// <summary>Creates an output to the given streams.</summary>
    /// <param name="streams">The streams; disposed with this object.</param>
    /// <param name="format">The format.</param>
    /// <param name="labels">Fields of every line.</param>
    /// <param name="clock">Clock and time zone.</param>
    /// <param name="buffered">Whether lines are written in the background; see <see cref="LogBuffer"/>. Otherwise they are written before <see cref="Write"/> returns.</param>
    public LogOutput(
        IReadOnlyList<Stream> streams, LogFormat format, IReadOnlyList<KeyValuePair<string, string>> labels, TimeProvider clock, bool buffered = false)
    {
        ArgumentNullException.ThrowIfNull(streams);
        ArgumentNullException.ThrowIfNull(clock);
        this.streams = streams;
        this.format = format;
        this.labels = labels;
        this.clock = clock;
        if (buffered)
            buffer = new LogBuffer(WriteToStreams, FormatDropped);
    }

    /// <summary>Creates the output that the environment selects.</summary>
    /// <param name="environment">Returns a variable.</param>
    /// <param name="clock">Clock and time zone.</param>
    /// <param name="buffered">Whether lines are written in the background.</param>
    public static LogOutput FromEnvironment(Func<string, string?> environment, TimeProvider clock, bool buffered = false)
    {
        ArgumentNullException.ThrowIfNull(environment);
        var file = environment("GOLOG_FILE");
        var chosen = (environment("GOLOG_OUTPUT") ?? "").Split('+');
        var standard = chosen.Where(static kind => kind is "stderr" or "stdout").Distinct().ToArray();
        if (standard.Length == 0 && string.IsNullOrEmpty(file))
            standard = ["stderr"];
        var streams = new List<Stream>();
        var terminal = false;
        foreach (var kind in standard)
        {
            streams.Add(kind == "stderr" ? StandardStream.OpenError() : StandardStream.OpenOutput());
            terminal |= kind == "stderr" ? !Console.IsErrorRedirected : !Console.IsOutputRedirected;
        }

        // Written in addition to what GOLOG_OUTPUT names, as in v1.1.6. Appending: the processes of a peer share the file.
        if (!string.IsNullOrEmpty(file))
            streams.Add(LogFile.Open(file));

        var format = (environment("GOLOG_LOG_FMT") is { Length: > 0 } text ? text : environment("IPFS_LOGGING_FMT")) switch
        {
            "color" => LogFormat.Color,
            "nocolor" => LogFormat.Plain,
            "json" => LogFormat.Json,
            _ => terminal ? LogFormat.Color : LogFormat.Plain,
        };
        var labels = (environment("GOLOG_LOG_LABELS") ?? "").Split(',')
            .Select(static pair => pair.Split('=', 2))
            .Where(static pair => pair.Length == 2)
            .Select(static pair => KeyValuePair.Create(pair[0], pair[1]))
            .ToArray();
        return new LogOutput(streams, format, labels, clock, buffered);
    }

    /// <summary>Writes a line.</summary>
    public void Write(LogLevel level, string facility, string caller, string message, IReadOnlyList<KeyValuePair<string, string>> fields)
    {
        var formatted = Format(level, facility, caller, message, fields);
        if (buffer is null)
            WriteToStreams(formatted);
        else
            buffer.Add(formatted);
    }

    /// <summary>To be called before the process is killed: writes the pending lines.</summary>
    public void FlushBeforeExit() => buffer?.FlushBeforeExit();

    /// <inheritdoc/>
    public void Dispose()
    {
        buffer?.Dispose();
        lock (gate)
        {
            foreach (var stream in streams)
                stream.Dispose();
        }
    }

    private ReadOnlySpan<byte> Format(LogLevel level, string facility, string caller, string message, IReadOnlyList<KeyValuePair<string, string>> fields)
    {
        const int MaxRetainedBytes = 16 << 10;
        if (line is null || line.Capacity > MaxRetainedBytes)
            line = new ArrayBufferWriter<byte>(512);
        line.ResetWrittenCount();
        LogLine.Write(line, format, clock.GetLocalNow(), level, facility, caller, message, labels.Count == 0 ? fields : [.. labels, .. fields]);
        return line.WrittenSpan;
    }

    private string FormatDropped(long lines) =>
        Encoding.UTF8.GetString(Format(LogLevel.Warning, "service", "DroppedLines", $"the log is read too slowly, {lines} lines were dropped", []));

    private void WriteToStreams(ReadOnlySpan<byte> lines)
    {
        lock (gate)
        {
            foreach (var stream in streams)
            {
                try
                {
                    stream.Write(lines);
                    stream.Flush();
                }
                catch (Exception error) when (error is IOException or ObjectDisposedException or UnauthorizedAccessException)
                {
                    // A reader that went away, or a full disk, must not stop the process; there is nowhere left to report it.
                }
            }
        }
    }
}
