namespace Libp2p.Security;

/// <summary>A way to authenticate and encrypt a connection.</summary>
internal interface ISecurityProtocol
{
    /// <summary>Its multistream name.</summary>
    string Id { get; }

    /// <summary>Secures a connection. The caller closes it after an error.</summary>
    /// <param name="raw">The connection to secure.</param>
    /// <param name="initiator">Whether this host dialled.</param>
    /// <param name="expected">The expected peer; null accepts any.</param>
    /// <param name="cancellationToken">Cancels the handshake.</param>
    /// <exception cref="HandshakeException">The remote peer failed to prove its identity or violated the protocol.</exception>
    Task<SecureChannel> SecureAsync(Stream raw, bool initiator, PeerId? expected, CancellationToken cancellationToken);
}

/// <summary>A secured connection.</summary>
/// <param name="Stream">The decrypted data.</param>
/// <param name="RemoteKey">The authenticated key of the remote peer.</param>
/// <param name="Muxer">The muxer negotiated during the handshake, or null.</param>
internal sealed record SecureChannel(Stream Stream, PublicKey RemoteKey, string? Muxer);
