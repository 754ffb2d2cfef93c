using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Hosting.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Hosting;

/// <summary>
/// Certificates of calls between services over TCP: this process' own (<c>CLUSTER_TLS_CERT_FILE</c>, <c>CLUSTER_TLS_KEY_FILE</c>, PEM)
/// and the authority that the others' must be signed by (<c>CLUSTER_TLS_CA_FILE</c>; without it the system's authorities).
/// With <c>CLUSTER_TLS_CLIENT_CA_FILE</c> TLS is mutual: a client needs a certificate of that authority.
/// New connections use the files as they are then, on both sides.
/// </summary>
public sealed class ServiceTls
{
    internal const string ClientAuthorityVariable = "CLUSTER_TLS_CLIENT_CA_FILE";

    private readonly TlsFiles files;

    private ServiceTls(TlsFiles files) => this.files = files;

    internal bool HasCertificate => files.Current.Certificate is not null;

    internal bool IsMutual => files.Current.ClientAuthorities is not null;

    /// <summary>Reads what the environment names; null when it names nothing.</summary>
    /// <param name="environment">Returns the value of a variable.</param>
    /// <param name="logger">Is told when the files have changed.</param>
    /// <param name="timeProvider">Decides when the files are read again.</param>
    /// <exception cref="StartupException">A file cannot be read.</exception>
    public static ServiceTls? FromEnvironment(Func<string, string?> environment, ILogger? logger = null, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(environment);
        var paths = new TlsPaths(Read("CLUSTER_TLS_CERT_FILE"), Read("CLUSTER_TLS_KEY_FILE"))
        {
            Authorities = Read("CLUSTER_TLS_CA_FILE"),
            ClientAuthorities = Read(ClientAuthorityVariable),
        };
        return FromPaths(paths, logger, timeProvider);

        string? Read(string variable) => NullIfEmpty(environment(variable));
    }

    internal static ServiceTls? FromFiles(string? certificate, string? key, string? authority) =>
        FromPaths(new(NullIfEmpty(certificate), NullIfEmpty(key)) { Authorities = NullIfEmpty(authority) }, null, null);

    /// <summary>Returns options that keep the certificates of this moment.</summary>
    internal SslClientAuthenticationOptions ClientOptions() => ToClientOptions(files.Current);

    /// <summary>Begins TLS for HTTP/2 on a connection to a service. The connection is closed if that fails.</summary>
    internal async ValueTask<Stream> AuthenticateAsync(Stream connection, string host, CancellationToken cancellationToken)
    {
        var stream = new SslStream(connection);
        try
        {
            var options = ToClientOptions(await files.GetAsync(cancellationToken));
            (options.TargetHost, options.ApplicationProtocols) = (host, [SslApplicationProtocol.Http2]);
            await stream.AuthenticateAsClientAsync(options, cancellationToken);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    internal async ValueTask<SslServerAuthenticationOptions> GetServerOptionsAsync(CancellationToken cancellationToken)
    {
        var credentials = await files.GetAsync(cancellationToken);
        return new()
        {
            ServerCertificateContext = credentials.Certificate,
            ClientCertificateRequired = IsMutual,
            CertificateChainPolicy = CreatePolicy(credentials.ClientAuthorities),
        };
    }

    private static string? NullIfEmpty(string? path) => string.IsNullOrEmpty(path) ? null : path;

    private static ServiceTls? FromPaths(TlsPaths paths, ILogger? logger, TimeProvider? timeProvider)
    {
        if (paths.Certificate is null)
            paths = paths with { Key = null };
        try
        {
            return paths.All.Any() ? new(new TlsFiles(paths, timeProvider ?? TimeProvider.System, logger ?? NullLogger.Instance)) : null;
        }
        catch (Exception error) when (error is IOException or CryptographicException or UnauthorizedAccessException)
        {
            throw new StartupException("reading the TLS certificates", error.Message, error);
        }
    }

    private static SslClientAuthenticationOptions ToClientOptions(TlsCredentials credentials) =>
        new() { ClientCertificateContext = credentials.Certificate, CertificateChainPolicy = CreatePolicy(credentials.Authorities) };

    private static X509ChainPolicy? CreatePolicy(X509Certificate2Collection? trusted)
    {
        if (trusted is null)
            return null;
        // No downloads: the other side would choose the address.
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(trusted);
        return policy;
    }
}
