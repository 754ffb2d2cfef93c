using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Model;

namespace Cluster.Outgoing;

/// <summary>Reads a file of trusted authorities: any number of certificates as PEM, or one as DER, which Windows exports.</summary>
public static class AuthorityFile
{
    /// <exception cref="FormatException">The file has no certificate.</exception>
    public static X509Certificate2Collection Parse(byte[] content)
    {
        const string Advice = "Give the certificate of the authority, as PEM or DER.";
        try
        {
            var certificates = new X509Certificate2Collection();
            if (content is [0x30, > 0x80, ..])
                certificates.Add(X509CertificateLoader.LoadCertificate(content));
            else
                certificates.ImportFromPem(Separate(TextFileDecoder.Decode(content)));
            return certificates.Count > 0 ? certificates : throw new FormatException(
                $"it has no certificate. {Advice} Convert a PKCS #7 file or a TRUSTED CERTIFICATE with openssl first.");
        }
        catch (CryptographicException error)
        {
            throw new FormatException($"it has no valid certificate. {Advice}", error);
        }
    }

    /// <summary>In joined files, a certificate may directly follow a byte order mark or another one, and .NET would skip it.</summary>
    private static string Separate(string text) =>
        text.Replace('\uFEFF', '\n').Replace("-----BEGIN ", "\n-----BEGIN ", StringComparison.Ordinal);
}
