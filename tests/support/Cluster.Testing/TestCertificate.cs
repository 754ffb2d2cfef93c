using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Hosting.Tls;

namespace Cluster.Testing;

/// <summary>A self-signed certificate for 127.0.0.1 and its key, in temporary files.</summary>
public sealed class TestCertificate : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("certificate-").FullName;

    public TestCertificate() => Renew();

    public string CertificatePath => Path.Combine(_folder, "cert.pem");

    public string KeyPath => Path.Combine(_folder, "key.pem");

    public TlsPaths Paths => new(CertificatePath, KeyPath);

    /// <summary>The thumbprint of the newest certificate.</summary>
    public string Thumbprint { get; private set; } = "";

    /// <summary>Replaces both files.</summary>
    public void Renew()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(KeyPath, key.ExportPkcs8PrivateKeyPem() + "\n");
        File.WriteAllText(CertificatePath, certificate.ExportCertificatePem() + "\n");
        Thumbprint = certificate.Thumbprint;
    }

    /// <summary>Creates a client whose new connections accept only the newest certificate.</summary>
    public SocketsHttpHandler CreateHandler() =>
        new() { SslOptions = { RemoteCertificateValidationCallback = (_, sent, _, _) => sent?.GetCertHashString() == Thumbprint } };

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
