namespace Cluster.RestClient;

/// <summary>The reason why a request got no response from a peer, as the client has observed it.</summary>
public enum RequestFailure
{
    /// <summary>The peer has responded, or the reason is not known.</summary>
    None,

    /// <summary>No connection could be opened.</summary>
    NotConnected,

    /// <summary>The server does not use TLS.</summary>
    NoTls,

    /// <summary>The TLS handshake has failed, usually because of the certificate.</summary>
    BadCertificate,

    /// <summary>The libp2p host has another ID or secret, or does not offer the API.</summary>
    NotNegotiated,

    /// <summary>The time limit of the request has passed.</summary>
    TimedOut,

    /// <summary>A URL whose content was to be uploaded could not be downloaded.</summary>
    DownloadFailed,

    /// <summary>The response is not one of the REST API, so another server listens at the address.</summary>
    OtherServer,

    /// <summary>The host name could not be resolved.</summary>
    UnknownHost,

    /// <summary>The proxy that the environment names could not be used.</summary>
    ProxyFailed,

    /// <summary>The server has answered with a redirect that the client does not follow.</summary>
    Redirected,

    /// <summary>During a transfer, the peer or the holders have been away for longer than an <see cref="Outage"/> may last.</summary>
    LongOutage,
}
