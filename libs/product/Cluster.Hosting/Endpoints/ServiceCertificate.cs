using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Hosting.Configuration;

namespace Cluster.Hosting;

/// <summary>
/// The certificate in a configuration folder that the services of a peer present to each other, as servers and as clients.
/// It is its own authority, so only holders of its key are trusted.
/// </summary>
public sealed class ServiceCertificate(ConfigurationFolder folder)
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    public string CertificatePath { get; } = Path.Combine(folder.Root, "service-certificate.pem");

    public string KeyPath { get; } = Path.Combine(folder.Root, "service-key.pem");

    public bool Exists => File.Exists(CertificatePath) && File.Exists(KeyPath);

    /// <summary>The variables that turn on mutual TLS with this certificate.</summary>
    public IEnumerable<KeyValuePair<string, string>> Variables =>
    [
        new("CLUSTER_TLS_CERT_FILE", CertificatePath),
        new("CLUSTER_TLS_KEY_FILE", KeyPath),
        new("CLUSTER_TLS_CA_FILE", CertificatePath),
        new(ServiceTls.ClientAuthorityVariable, CertificatePath),
    ];

    /// <summary>Checks whether the existing certificate is valid for a host name or an address.</summary>
    public bool Covers(string host)
    {
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(CertificatePath);
        return certificate.MatchesHostname(host);
    }

    /// <summary>Writes a new key and a certificate for ten years: for the names of the services, loopback and further hosts.</summary>
    public void Write(IEnumerable<string> hosts, TimeProvider timeProvider)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in ServiceName.All.Select(static service => service.Name).Union(["localhost", "127.0.0.1", "::1", .. hosts]))
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=ipfs-cluster", key, HashAlgorithmName.SHA256);
        var extensions = request.CertificateExtensions;
        extensions.Add(names.Build());
        extensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        extensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        extensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerAuthentication), new Oid(ClientAuthentication)], critical: false));
        // The clock of another machine may be behind.
        var now = timeProvider.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(10));

        // A crash must not leave the old certificate beside the new key.
        File.Delete(CertificatePath);
        ConfigurationFolder.WriteSecret(KeyPath, key.ExportPkcs8PrivateKeyPem() + "\n");
        ConfigurationFolder.WritePublic(CertificatePath, certificate.ExportCertificatePem() + "\n");
    }
}
