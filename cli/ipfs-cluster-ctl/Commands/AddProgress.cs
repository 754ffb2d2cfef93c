using Cluster.CommandLine;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary>Shows the number of sent bytes on one line of standard error, which is cleared at the end.</summary>
internal sealed class AddProgress
{
    private const int Width = 24;

    private readonly TextWriter _terminal;
    private readonly long _total;
    private readonly Lock _gate = new();
    private long _shownAt;
    private bool _shown;

    private AddProgress(TextWriter terminal, long total) => (_terminal, _total) = (terminal, total);

    /// <summary>Creates the progress line; null unless the output is a terminal, and for quiet and JSON output.</summary>
    public static AddProgress? Create(StandardStreams streams, UploadSources sources, bool quiet) =>
        quiet || !streams.IsTerminal ? null : new AddProgress(streams.Error, sources.TotalBytes());

    public void Report(long sent)
    {
        lock (_gate)
        {
            var now = Environment.TickCount64;
            if (_shown && now - _shownAt < 100)
                return;
            (_shown, _shownAt) = (true, now);
            var share = _total <= 0 ? 0 : Math.Clamp((double)sent / _total, 0, 1);
            var bar = new string('=', (int)(share * Width)).PadRight(Width);
            var ofTotal = _total > 0 ? $" / {HumanReadable.Bytes((ulong)Math.Max(_total, sent))} [{bar}] {share:P0}" : string.Empty;
            _terminal.Write($"\r {HumanReadable.Bytes((ulong)sent)}{ofTotal}   ");
        }
    }

    public void Clear()
    {
        lock (_gate)
        {
            if (!_shown)
                return;
            _terminal.Write("\r" + new string(' ', 78) + "\r");
            _shown = false;
        }
    }
}
