using Cluster.Model;

namespace Cluster.Pinset.Transfer;

/// <summary>Consecutive entries of an export, which one thread reads and another parses.</summary>
internal sealed class ImportPage(StateImportOptions options)
{
    private const int MaxBytes = 128 << 10;

    private readonly List<(byte[] Json, long Line)> _entries = [];

    // An error of the splitter is thrown after those of the entries before it.
    private StateImportException? _error;

    public bool IsLast { get; private set; }

    public static async ValueTask<ImportPage> ReadAsync(
        JsonSplitter splitter, StateImportOptions options, CancellationToken cancellationToken)
    {
        var page = new ImportPage(options);
        var bytes = 0;
        try
        {
            for (; bytes < MaxBytes && await splitter.NextAsync(cancellationToken) is { } json; bytes += json.Length)
                page._entries.Add((json.ToArray(), splitter.Line));
        }
        catch (FormatException error)
        {
            page._error = new StateImportException(error.Message, error) { Line = splitter.Line };
        }

        page.IsLast = bytes < MaxBytes;
        return page;
    }

    /// <summary>Returns the pins that have a CID.</summary>
    /// <exception cref="StateImportException">An entry is invalid.</exception>
    public List<Pin> Parse()
    {
        var pins = _entries.Select(entry => ParseEntry(entry.Json, entry.Line)).ToList();
        pins.RemoveAll(static pin => !pin.Cid.IsDefined);
        return _error is null ? pins : throw _error;
    }

    private Pin ParseEntry(byte[] json, long line)
    {
        try
        {
            if ("null"u8.SequenceEqual(json))
                return new Pin();
            using var entry = GoJsonSyntax.Parse(json);
            var pin = options.Apply(ExportLine.Read(entry.RootElement));
            return options.Defaults?.Complete(pin, entry.RootElement) ?? pin;
        }
        catch (FormatException error)
        {
            throw new StateImportException(error.Message, error) { Line = line };
        }
    }
}
