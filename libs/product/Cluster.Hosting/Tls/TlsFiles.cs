using System.Security.Cryptography;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Tls;

/// <summary>
/// Certificates and keys that follow their files, so that a renewal needs no restart. The files are read again when a connection needs
/// them, and compared by their content, because tools replace them in many ways, such as by changing a symbolic link. Thread-safe.
/// </summary>
public sealed partial class TlsFiles
{
    /// <summary>The time for which new connections use the files without reading them again.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private readonly TlsPaths _paths;
    private readonly TimeProvider _timeProvider;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private volatile TlsCredentials _current;
    private Dictionary<string, string> _texts;
    private string? _loggedError;
    private long _checkedAt;
    private bool _isChecking;

    /// <summary>Reads the files for the first time.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">A file may not be read.</exception>
    /// <exception cref="CryptographicException">A file has no certificate or key, or the key belongs to another certificate.</exception>
    public TlsFiles(TlsPaths paths, TimeProvider timeProvider, ILogger logger)
    {
        (_paths, _timeProvider, _logger) = (paths, timeProvider, logger);
        _texts = ReadTexts();
        _current = TlsCredentials.Parse(paths, _texts);
        _checkedAt = timeProvider.GetTimestamp();
    }

    /// <summary>The last usable content that was read.</summary>
    internal TlsCredentials Current => _current;

    /// <summary>Returns the credentials for a new connection. If the files have become unusable, those are the previous ones.</summary>
    public async ValueTask<TlsCredentials> GetAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_isChecking || _timeProvider.GetElapsedTime(_checkedAt) < CheckInterval)
                return _current;
            _isChecking = true;
        }

        // The caller may run on a thread that serves many sockets, which a slow disk must not hold up.
        await Task.Run(Check, CancellationToken.None).WaitAsync(cancellationToken);
        return _current;
    }

    /// <summary>The parser skips a block that has no end, so it would take a half-written chain for a shorter one.</summary>
    private static bool IsCutOff(string text)
    {
        var rest = text.AsSpan();
        while (PemEncoding.TryFind(rest, out var fields))
            rest = rest[fields.Location.End..];
        return rest.Contains("-----BEGIN", StringComparison.Ordinal);
    }

    [LoggerMessage(EventId = 9601, Level = LogLevel.Information, Message = "loaded the changed TLS files {Files}")]
    private static partial void Loaded(ILogger logger, string files);

    [LoggerMessage(
        EventId = 9602,
        Level = LogLevel.Warning,
        Message = "could not load the changed TLS files, keeping the previous certificate until they are corrected: {Reason}")]
    private static partial void NotLoaded(ILogger logger, string reason);

    private Dictionary<string, string> ReadTexts() => _paths.All.ToDictionary(static path => path, static path => File.ReadAllText(path));

    private void Check()
    {
        try
        {
            LoadIfChanged();
            _loggedError = null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            if (error.Message != _loggedError)
                NotLoaded(_logger, error.Message);
            _loggedError = error.Message;
        }
        finally
        {
            lock (_lock)
                (_checkedAt, _isChecking) = (_timeProvider.GetTimestamp(), false);
        }
    }

    private void LoadIfChanged()
    {
        var texts = ReadTexts();
        var changed = _paths.All.Where(path => texts[path] != _texts[path]).ToList();
        if (changed.Count == 0)
            return;
        if (changed.Find(path => IsCutOff(texts[path])) is { } cut)
            throw new CryptographicException($"{cut} ends in the middle of a certificate or key");

        // The previous certificates are left to the garbage collector, because handshakes may still be using them.
        (_current, _texts) = (TlsCredentials.Parse(_paths, texts), texts);
        var files = string.Join(", ", changed);
        Loaded(_logger, files);
    }
}
