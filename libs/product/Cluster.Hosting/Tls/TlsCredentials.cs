using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cluster.Hosting.Tls;

/// <summary>The parsed content of the files that <see cref="TlsPaths"/> names. Each part is null if its file is not used.</summary>
public sealed record TlsCredentials(
    SslStreamCertificateContext? Certificate, X509Certificate2Collection? Authorities, X509Certificate2Collection? ClientAuthorities)
{
    /// <summary>Parses the texts of the files, which are given by their paths.</summary>
    /// <exception cref="CryptographicException">A file has no certificate or key, or the key belongs to another certificate.</exception>
    internal static TlsCredentials Parse(TlsPaths paths, IReadOnlyDictionary<string, string> texts)
    {
        return new(paths.Certificate is { } own ? ParseOwn(own) : null, ParseAll(paths.Authorities), ParseAll(paths.ClientAuthorities));

        SslStreamCertificateContext ParseOwn(string path)
        {
            var chain = ParseAll(path);
            try
            {
                var certificate = X509Certificate2.CreateFromPem(texts[path], texts[paths.Key ?? path]);
                return SslStreamCertificateContext.Create(certificate, chain, offline: !paths.ContactsIssuer);
            }
            catch (Exception error) when (error is CryptographicException or ArgumentException)
            {
                throw new CryptographicException($"{paths.Key ?? path} does not hold the key of the certificate in {path}", error);
            }
        }

        X509Certificate2Collection? ParseAll(string? path)
        {
            if (path is null)
                return null;
            X509Certificate2Collection certificates = [];
            certificates.ImportFromPem(texts[path]);
            return certificates.Count > 0 ? certificates : throw new CryptographicException($"{path} holds no certificate in PEM format");
        }
    }
}
