using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Ctl.Commands;
using Cluster.Model;

namespace Cluster.Ctl.Connections;

/// <summary>Reads the file of <c>--ca-file</c>: any number of certificates as PEM, or one as DER, which Windows exports.</summary>
internal static class AuthorityFile
{
    /// <exception cref="CommandException">The file cannot be read, or has no certificate.</exception>
    public static X509Certificate2Collection Read(string path) => OptionFile.Read("ca-file", path, static content =>
    {
        const string Advice = "Give the root certificate of the authority, as PEM or DER.";
        try
        {
            var certificates = new X509Certificate2Collection();
            if (content is [0x30, > 0x80, ..])
                certificates.Add(X509CertificateLoader.LoadCertificate(content));
            else
                certificates.ImportFromPem(TextFileDecoder.Decode(content));
            return certificates.Count > 0 ? certificates : throw new FormatException($"it has no certificate. {Advice}");
        }
        catch (CryptographicException error)
        {
            throw new FormatException($"it has no valid certificate. {Advice}", error);
        }
    });
}
