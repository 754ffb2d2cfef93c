using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Cluster.Outgoing;

/// <summary>
/// Verifies the certificate of a server. As in curl and Go, a trusted authority may be a root or an issuing authority below one, whereas
/// .NET by itself accepts only roots.
/// </summary>
public sealed class ServerTrust(X509Certificate2Collection authorities, bool includesSystem = true)
{
    private const X509ChainStatusFlags NoTrustedRoot = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    public static ServerTrust Default { get; } = new([]);

    /// <summary>Takes the arguments of a validation callback, and returns why the certificate is rejected; null if it is good.</summary>
    public string? FindProblem(string host, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None && includesSystem)
            return null;
        if (certificate is not X509Certificate2 leaf || chain is null)
            return "the server has sent none";
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            return $"it is not valid for {host}";

        // The policy keeps the intermediate certificates of the handshake, and the requirement that the certificate is one for servers.
        var (policy, trusted) = (chain.ChainPolicy, ListAuthorities());
        if (trusted.Count > 0)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(trusted);
            policy.ExtraStore.AddRange(trusted);
            if (chain.Build(leaf))
                return null;
        }

        // The chain ends at the first trusted certificate. Above it, a server may still send a cross-certificate that has expired.
        // The bytes are compared, because Equals looks only at the issuer and the serial number, which anyone can copy.
        var elements = chain.ChainElements.ToArray();
        var anchor = Array.FindIndex(
            elements, link => trusted.Any(authority => authority.RawDataMemory.Span.SequenceEqual(link.Certificate.RawDataMemory.Span)));
        var links = anchor < 0 ? elements : elements[..(anchor + 1)];

        // OpenSSL does not check the dates of the last certificate in a chain that lacks its root.
        if (links.Any(link => policy.VerificationTime < link.Certificate.NotBefore || policy.VerificationTime > link.Certificate.NotAfter))
            return "it has expired or is not valid yet";
        var onlyAbove = GetFlags(elements[links.Length..]) & ~GetFlags(links);
        var faults = Combine(chain.ChainStatus) & ~(NoTrustedRoot | (onlyAbove & X509ChainStatusFlags.NotTimeValid));
        return faults != X509ChainStatusFlags.NoError ? $"its chain is invalid ({faults})"
            : anchor < 0 ? "its authority is not trusted"
            : null;
    }

    private static X509ChainStatusFlags GetFlags(X509ChainElement[] links) =>
        Combine(links.SelectMany(static link => link.ChainElementStatus));

    private static X509ChainStatusFlags Combine(IEnumerable<X509ChainStatus> statuses) =>
        statuses.Aggregate(X509ChainStatusFlags.NoError, static (all, one) => all | one.Status);

    private X509Certificate2Collection ListAuthorities()
    {
        if (!includesSystem || !OperatingSystem.IsLinux())
            return authorities;

        // On Linux, this store has the system's trusted certificates that are not roots. Elsewhere it is a cache that implies no trust.
        using var issuing = new X509Store(StoreName.CertificateAuthority, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        return [.. authorities, .. issuing.Certificates];
    }
}
