using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Cluster.Hosting.Logging;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Http;

/// <summary>Writes one line per request in Apache's common log format, to a logger or to a file.</summary>
public sealed class AccessLog : IAsyncDisposable
{
    // A file that cannot keep up slows the requests down instead of losing lines; one that cannot be written at all, as on a full disk,
    // loses them instead of stopping the peer.
    private const int MaxPendingLines = 4096;

    private const int MaxWriteBytes = 64 * 1024;

    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly Channel<string>? lines;
    private readonly Task writing = Task.CompletedTask;

    /// <summary>Writes to a logger, at level info.</summary>
    public AccessLog(ILogger logger, TimeProvider time)
    {
        this.logger = logger;
        this.time = time;
    }

    /// <summary>Appends to a file, which is created with mode 0644.</summary>
    /// <param name="path">The file.</param>
    /// <param name="logger">Logs write errors.</param>
    /// <param name="time">Source of the time in the lines.</param>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public AccessLog(string path, ILogger logger, TimeProvider time)
    {
        this.logger = logger;
        this.time = time;
        lines = Channel.CreateBounded<string>(new BoundedChannelOptions(MaxPendingLines) { FullMode = BoundedChannelFullMode.Wait, SingleReader = true });
        try
        {
            writing = WriteLinesAsync(LogFile.Open(path), path, lines.Reader);
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new IOException($"open {path}: no such file or directory", error);
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException($"open {path}: permission denied", error);
        }
    }

    /// <summary>Whether the lines are written anywhere.</summary>
    public bool IsEnabled => lines is not null || logger.IsEnabled(LogLevel.Information);

    /// <summary>Logs a request after its response.</summary>
    public ValueTask WriteAsync(RequestContext exchange)
    {
        ArgumentNullException.ThrowIfNull(exchange);

        // The format has two fields for an identity and a user. As in v1.1.6, they stay empty for a password.
        string caller = exchange.KeyId is { Length: > 0 } key ? $"{key} {Quoted(exchange.User ?? "-")}" : "- -";
        string line = Format(
            exchange.RemoteHost, caller, time.GetLocalNow(), exchange.Method, exchange.LoggedTarget, exchange.Protocol, exchange.Status,
            exchange.BytesWritten);
        if (lines is not null) return lines.Writer.WriteAsync(line);
        GatewayLog.Access(logger, line);
        return ValueTask.CompletedTask;
    }

    /// <summary>Formats one line, with its line end.</summary>
    public static string Format(
        string? client, string caller, DateTimeOffset at, string method, string target, string protocol, int status, long bytes)
    {
        string offset = at.Offset.ToString("hhmm", CultureInfo.InvariantCulture);
        char sign = at.Offset < TimeSpan.Zero ? '-' : '+';
        return string.Create(CultureInfo.InvariantCulture, $"{client ?? "-"} {caller} [{at:dd/MMM/yyyy:HH:mm:ss} {sign}{offset}] \"{Quoted(method)} {Quoted(target)} {protocol}\" {status} {bytes}\n");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        lines?.Writer.TryComplete();
        await writing;
    }

    /// <summary>Escapes control characters, so that a client cannot add lines to the log.</summary>
    private static string Quoted(string text)
    {
        if (!text.AsSpan().ContainsAnyInRange('\0', '\u001f') && !text.AsSpan().ContainsAny('"', '\\', '\u007f')) return text;
        var quoted = new StringBuilder(text.Length + 8);
        foreach (char c in text)
        {
            if (c is '"' or '\\') quoted.Append('\\').Append(c);
            else if (c < ' ' || c == '\u007f') quoted.Append(CultureInfo.InvariantCulture, $"\\x{(int)c:x2}");
            else quoted.Append(c);
        }

        return quoted.ToString();
    }

    private async Task WriteLinesAsync(FileStream file, string path, ChannelReader<string> reader)
    {
        bool failing = false;
        using var bytes = new PooledBufferWriter(MaxWriteBytes);
        await using (file)
        {
            while (await reader.WaitToReadAsync())
            {
                bytes.Truncate();
                while (bytes.Length < MaxWriteBytes && reader.TryRead(out string? line)) bytes.Append(Encoding.UTF8.GetBytes(line));
                try
                {
                    await file.WriteAsync(bytes.WrittenMemory);
                    failing = false;
                }
                catch (IOException error)
                {
                    if (!failing) GatewayLog.AccessLogFailed(logger, path, error.Message);
                    failing = true;
                }
            }
        }
    }
}
