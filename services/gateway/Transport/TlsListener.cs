using System.Net.Security;
using System.Security.Authentication;
using Cluster.Gateway.Http;
using Cluster.Hosting.Tls;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Transport;

/// <summary>Adds TLS to the listeners of one API. Each handshake uses the newest usable certificate.</summary>
/// <param name="files">The certificate and its key.</param>
/// <param name="protocols">The versions of HTTP. A client gets the first one that it offers too.</param>
/// <param name="suites">The cipher suites.</param>
/// <param name="timeProvider">Limits the wait for a client's first bytes.</param>
internal sealed class TlsListener(
    TlsFiles files, List<SslApplicationProtocol> protocols, IReadOnlyList<TlsCipherSuite> suites, TimeProvider timeProvider)
{
    private readonly CipherSuitesPolicy? _cipherSuites = OperatingSystem.IsLinux() ? new(suites) : null;

    /// <summary>Reads the certificate of an API. Returns null if it has none.</summary>
    public static TlsListener? Create(ApiServerOptions options, TimeProvider timeProvider, ILogger logger)
    {
        // Beside the routes of v1.1.6, only clients without HTTP/1.1, as those of gRPC, get HTTP/2.
        List<SslApplicationProtocol> protocols = options.HasModernTls ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11]
            : options.Extension is not null ? [SslApplicationProtocol.Http11, SslApplicationProtocol.Http2]
            : [SslApplicationProtocol.Http11];
        var suites = options.HasModernTls ? TlsSuites.Modern : TlsSuites.Compatible;
        return options.Tls is { } paths ? new(new TlsFiles(paths, timeProvider, logger), protocols, suites, timeProvider) : null;
    }

    public void Configure(ListenOptions listener)
    {
        listener.Use(new PlainHttpRefusal(timeProvider).Watch);
        listener.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = hello => GetOptionsAsync(hello.CancellationToken) });
    }

    private async ValueTask<SslServerAuthenticationOptions> GetOptionsAsync(CancellationToken cancellationToken) => new()
    {
        ServerCertificateContext = (await files.GetAsync(cancellationToken)).Certificate,
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        CipherSuitesPolicy = _cipherSuites,
        ApplicationProtocols = protocols,
    };
}
