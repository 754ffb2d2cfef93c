using Cluster.Hosting.Tls;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Tests;

public sealed class TlsFilesTests : IDisposable
{
    private readonly TestCertificate _certificate = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly RecordingLogger _log = new();
    private readonly TlsFiles _files;

    public TlsFilesTests() => _files = new(_certificate.Paths, _clock, _log);

    public void Dispose() => _certificate.Dispose();

    [Fact]
    public async Task A_renewed_certificate_is_used_after_the_interval_and_logged_once()
    {
        var first = _certificate.Thumbprint;
        Assert.Equal(first, await ConnectAsync(TlsFiles.CheckInterval));
        _certificate.Renew();

        Assert.Equal(first, await ConnectAsync(TlsFiles.CheckInterval / 2));
        Assert.Equal(_certificate.Thumbprint, await ConnectAsync(TlsFiles.CheckInterval / 2));
        Assert.Equal(_certificate.Thumbprint, await ConnectAsync(TlsFiles.CheckInterval));
        Assert.StartsWith("Information loaded the changed TLS files", Assert.Single(_log.Lines));
    }

    [Theory]
    [InlineData("old key", "key.pem does not hold the key of the certificate in")]
    [InlineData("empty key", "key.pem does not hold the key of the certificate in")]
    [InlineData("half a key", "key.pem ends in the middle")]
    [InlineData("no key", "key.pem")]
    [InlineData("empty certificate", "cert.pem holds no certificate")]
    [InlineData("half a chain", "cert.pem ends in the middle")]
    public async Task An_unfinished_renewal_keeps_the_old_certificate_and_is_logged_once(string fault, string reason)
    {
        var (first, oldKey) = (_certificate.Thumbprint, await File.ReadAllTextAsync(_certificate.KeyPath));
        _certificate.Renew();
        var path = fault.EndsWith("key", StringComparison.Ordinal) ? _certificate.KeyPath : _certificate.CertificatePath;
        var whole = await File.ReadAllTextAsync(path);
        File.Delete(path);
        if (fault != "no key")
        {
            await File.WriteAllTextAsync(path, fault switch
            {
                "old key" => oldKey,
                "half a key" => whole[..100],
                "half a chain" => whole + whole[..100],
                _ => "",
            });
        }

        Assert.Equal(first, await ConnectAsync(TlsFiles.CheckInterval));
        Assert.Equal(first, await ConnectAsync(TlsFiles.CheckInterval));
        Assert.StartsWith("Warning could not load", Assert.Single(_log.Lines));
        Assert.Contains(reason, _log.Lines[0]);

        await File.WriteAllTextAsync(path, whole);
        Assert.Equal(_certificate.Thumbprint, await ConnectAsync(TlsFiles.CheckInterval));
    }

    private async Task<string> ConnectAsync(TimeSpan later)
    {
        _clock.Advance(later);
        return (await _files.GetAsync(default)).Certificate!.TargetCertificate.Thumbprint;
    }

    private sealed class RecordingLogger : ILogger
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add($"{logLevel} {formatter(state, exception)}");
    }
}
