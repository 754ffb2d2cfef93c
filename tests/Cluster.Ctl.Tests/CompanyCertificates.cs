using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Cluster.Testing;

/// <summary>Issues the certificates of a company: a root, authorities below it, and servers on 127.0.0.1.</summary>
internal static class CompanyCertificates
{
    public const string ForServers = "1.3.6.1.5.5.7.3.1";
    public const string ForClients = "1.3.6.1.5.5.7.3.2";

    /// <summary>Returns a certificate with its key. Without a purpose it is an authority. All have the same serial number.</summary>
    public static X509Certificate2 Issue(string name, X509Certificate2? issuer = null, string? purpose = null, bool isExpired = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(purpose is null, false, 0, critical: true));
        if (purpose is not null)
        {
            var names = new SubjectAlternativeNameBuilder();
            names.AddIpAddress(IPAddress.Loopback);
            request.CertificateExtensions.Add(names.Build());
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(purpose)], critical: false));
        }

        var (signer, now) = (X509SignatureGenerator.CreateForECDsa(issuer?.GetECDsaPrivateKey() ?? key), DateTimeOffset.UtcNow);
        return request.Create(issuer?.SubjectName ?? request.SubjectName, signer, now.AddDays(-2), now.AddDays(isExpired ? -1 : 1), [1])
            .CopyWithPrivateKey(key);
    }
}
