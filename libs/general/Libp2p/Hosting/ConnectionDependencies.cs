namespace Libp2p.Hosting;

/// <summary>Dependencies of a connection.</summary>
internal sealed record ConnectionDependencies(
    HostOptions Options,
    ResourceManager Ledger,
    ProtocolHandlers Handlers,
    HostMetrics Metrics,
    HostLog Log,
    Peerstore Peerstore,
    CancellationToken Stopping)
{
    public TimeProvider Time => Options.Time;

    public ProtocolTraffic Traffic(string protocol) => Metrics.Traffic(protocol);

    /// <summary>Returns the first of the protocols that the peer supports according to identify.</summary>
    public string? KnownProtocol(PeerId peer, IReadOnlyList<string> protocols)
    {
        var known = Peerstore.Protocols(peer);
        if (known.Count == 0) return null;
        foreach (string protocol in protocols)
        {
            if (known.Contains(protocol)) return protocol;
        }
        return null;
    }
}

/// <summary>A connection with both identities proven, before the muxer.</summary>
internal sealed record SecuredConnection(Stream Stream, Multiaddr Local, Multiaddr Remote, PublicKey RemoteKey, string Security, string? Muxer, bool IsLimited = false)
{
    /// <summary>Whether routers let it in only because both sides dialled at the same moment.</summary>
    public bool IsPunched { get; init; }

    /// <inheritdoc cref="RawConnection.ReadCounters"/>
    public Func<Transport.LinkCounters?>? ReadCounters { get; init; }

    /// <inheritdoc cref="RawConnection.OnSpeedChanged"/>
    public Action<bool>? OnSpeedChanged { get; init; }
}
