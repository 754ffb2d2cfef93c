namespace Cluster.Hosting.Tls;

/// <summary>The PEM files of one side of TLS connections. Each is null if it is not used.</summary>
/// <param name="Certificate">The local certificate, followed by those between it and its authority.</param>
/// <param name="Key">Its private key; null if that is in the file of the certificate.</param>
public sealed record TlsPaths(string? Certificate, string? Key)
{
    /// <summary>The authorities that sign the certificates of servers.</summary>
    public string? Authorities { get; init; }

    /// <summary>The authorities that sign the certificates of clients.</summary>
    public string? ClientAuthorities { get; init; }

    /// <summary>Whether missing intermediate certificates and OCSP responses are downloaded from the local certificate's issuer.</summary>
    public bool ContactsIssuer { get; init; }

    internal IEnumerable<string> All => new[] { Certificate, Key, Authorities, ClientAuthorities }.OfType<string>().Distinct();
}
