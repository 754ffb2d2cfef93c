using Cluster.CommandLine;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary>Shows the number of sent bytes on one line of standard error, which is cleared at the end.</summary>
internal sealed class AddProgress
{
    private const int Width = 24;
    private const int LineWidth = 78;

    private readonly TextWriter _terminal;
    private readonly long _total;
    private readonly Lock _gate = new();
    private long _shownAt;
    private bool _shown;
    private long _sent;
    private string? _wait;

    private AddProgress(TextWriter terminal, long total) => (_terminal, _total) = (terminal, total);

    /// <summary>Creates the progress line; null unless the output is a terminal, and for quiet and JSON output.</summary>
    public static AddProgress? Create(StandardStreams streams, UploadSources sources, bool quiet) =>
        quiet || !streams.IsTerminal ? null : new AddProgress(streams.Error, sources.TotalBytes());

    /// <inheritdoc cref="Create(StandardStreams, UploadSources, bool)"/>
    public static AddProgress? Create(StandardStreams streams, long totalBytes, bool quiet) =>
        quiet || !streams.IsTerminal ? null : new AddProgress(streams.Error, totalBytes);

    public void Report(long sent)
    {
        lock (_gate)
        {
            var now = Environment.TickCount64;
            _sent = sent;
            if (_shown && now - _shownAt < 100)
                return;
            (_shown, _shownAt) = (true, now);
            if (_wait is not null)
            {
                var line = $" {HumanReadable.Bytes((ulong)sent)} sent, {_wait}";
                _terminal.Write("\r" + (line.Length > LineWidth ? line[..LineWidth] : line.PadRight(LineWidth)));
                return;
            }

            var share = _total <= 0 ? 0 : Math.Clamp((double)sent / _total, 0, 1);
            var bar = new string('=', (int)(share * Width)).PadRight(Width);
            var ofTotal = _total > 0 ? $" / {HumanReadable.Bytes((ulong)Math.Max(_total, sent))} [{bar}] {share:P0}" : string.Empty;
            _terminal.Write($"\r {HumanReadable.Bytes((ulong)sent)}{ofTotal}   ");
        }
    }

    /// <summary>Shows what the upload waits for in place of the bar, or with null the bar again.</summary>
    public void ReportWait(string? wait)
    {
        lock (_gate)
        {
            if (wait == _wait && (_shown || wait is null))
                return;
            Clear();
            _wait = wait;
            Report(_sent);
        }
    }

    public void Clear()
    {
        lock (_gate)
        {
            if (!_shown)
                return;
            _terminal.Write("\r" + new string(' ', LineWidth) + "\r");
            _shown = false;
        }
    }
}
