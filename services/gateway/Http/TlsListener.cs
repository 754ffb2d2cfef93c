using System.Net.Security;
using System.Security.Authentication;
using Cluster.Hosting.Tls;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Http;

/// <summary>Adds TLS to the listeners of one API. Each handshake uses the newest usable certificate.</summary>
/// <param name="files">The certificate and its key.</param>
/// <param name="protocols">The versions of HTTP. A client gets the first one that it offers too.</param>
/// <param name="timeProvider">Limits the wait for a client's first bytes.</param>
internal sealed class TlsListener(TlsFiles files, List<SslApplicationProtocol> protocols, TimeProvider timeProvider)
{
    // The cipher suites of v1.1.6, and those of TLS 1.3.
    private static readonly TlsCipherSuite[] CipherSuites =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA,
    ];

    private readonly CipherSuitesPolicy? _cipherSuites = OperatingSystem.IsLinux() ? new(CipherSuites) : null;

    /// <summary>Reads the certificate of an API. Returns null if it has none.</summary>
    public static TlsListener? Create(ApiServerOptions options, TimeProvider timeProvider, ILogger logger)
    {
        // Beside the routes of v1.1.6, only clients without HTTP/1.1, as those of gRPC, get HTTP/2.
        List<SslApplicationProtocol> protocols = options.PrefersHttp2 ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11]
            : options.Extension is not null ? [SslApplicationProtocol.Http11, SslApplicationProtocol.Http2]
            : [SslApplicationProtocol.Http11];
        return options.Tls is { } paths ? new(new TlsFiles(paths, timeProvider, logger), protocols, timeProvider) : null;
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
