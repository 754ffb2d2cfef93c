using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cluster.Hosting;

/// <summary>
/// Certificates of calls between services over TCP: this process' own (<c>CLUSTER_TLS_CERT_FILE</c>, <c>CLUSTER_TLS_KEY_FILE</c>, PEM)
/// and the authority that the others' must be signed by (<c>CLUSTER_TLS_CA_FILE</c>; without it the system's authorities).
/// With <c>CLUSTER_TLS_CLIENT_CA_FILE</c> TLS is mutual: a client needs a certificate of that authority.
/// </summary>
public sealed class ServiceTls
{
    internal const string ClientAuthorityVariable = "CLUSTER_TLS_CLIENT_CA_FILE";

    private readonly SslStreamCertificateContext? certificate;
    private readonly X509Certificate2Collection? authorities;
    private readonly X509Certificate2Collection? clientAuthorities;

    private ServiceTls(SslStreamCertificateContext? certificate, X509Certificate2Collection? authorities, X509Certificate2Collection? clientAuthorities)
    {
        this.certificate = certificate;
        this.authorities = authorities;
        this.clientAuthorities = clientAuthorities;
    }

    internal bool HasCertificate => certificate is not null;

    internal bool IsMutual => clientAuthorities is not null;

    /// <summary>Reads what the environment names; null when it names nothing.</summary>
    /// <exception cref="StartupException">A file cannot be read.</exception>
    public static ServiceTls? FromEnvironment(Func<string, string?> environment)
    {
        ArgumentNullException.ThrowIfNull(environment);
        return FromFiles(
            environment("CLUSTER_TLS_CERT_FILE"), environment("CLUSTER_TLS_KEY_FILE"), environment("CLUSTER_TLS_CA_FILE"), environment(ClientAuthorityVariable));
    }

    internal static ServiceTls? FromFiles(string? certificate, string? key, string? authority, string? clientAuthority = null)
    {
        if (string.IsNullOrEmpty(certificate) && string.IsNullOrEmpty(authority) && string.IsNullOrEmpty(clientAuthority))
            return null;
        try
        {
            // The file may also hold the certificates between this one and the authority.
            var own = string.IsNullOrEmpty(certificate) ? null : SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPemFile(certificate, string.IsNullOrEmpty(key) ? null : key), ReadCertificates(certificate), offline: true);
            return new ServiceTls(own, ReadCertificates(authority), ReadCertificates(clientAuthority));
        }
        catch (Exception error) when (error is IOException or CryptographicException or UnauthorizedAccessException)
        {
            throw new StartupException("reading the TLS certificates", error.Message, error);
        }
    }

    internal SslClientAuthenticationOptions ClientOptions() => new() { ClientCertificateContext = certificate, CertificateChainPolicy = CreatePolicy(authorities) };

    internal SslServerAuthenticationOptions ServerOptions() =>
        new() { ServerCertificateContext = certificate, ClientCertificateRequired = IsMutual, CertificateChainPolicy = CreatePolicy(clientAuthorities) };

    private static X509Certificate2Collection? ReadCertificates(string? path)
    {
        if (string.IsNullOrEmpty(path))
            return null;
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPemFile(path);
        return certificates.Count > 0 ? certificates : throw new CryptographicException($"{path} holds no certificate in PEM format");
    }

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
