using Libp2p.Hosting;

namespace Libp2p.Relay;

/// <summary>
/// Asks relays for connections without limits, to peers that hole punching does not reach. It is the last resort of a dial, because all
/// traffic with that peer then takes the relay's link twice.
/// </summary>
internal sealed class Detours(Libp2pHost host, CircuitTransport circuits, ConnectionUpgrader upgrader, HostLog log)
{
    /// <summary>The time between two attempts to replace a detour by a direct connection.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(5);

    private const int MaxRelays = 3;

    /// <summary>Returns a connection through the nearest connected peer that agrees to relay it; null if none does.</summary>
    public async Task<SecuredConnection?> TryOpenAsync(PeerId peer, CancellationToken cancellationToken)
    {
        if (host.Options.DetourProtocol is not { } protocol) return null;
        var relays = host.Connections
            .Where(relay => relay.IsOpen && !relay.IsRelayed && host.Peerstore.Protocols(relay.RemotePeer).Contains(protocol))
            .OrderBy(static relay => relay.RoundTrip).DistinctBy(static relay => relay.RemotePeer).Take(MaxRelays);
        foreach (var relay in relays)
        {
            using var limit = new CancellationTokenSource(host.Options.HandshakeTimeout, host.Options.Time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
            try
            {
                var address = relay.RemoteAddress.WithPeer(relay.RemotePeer).Encapsulate(CircuitTransport.Circuit);
                var raw = await circuits.DialAsync(address, peer, protocol, both.Token);
                var secured = await upgrader.UpgradeAsync(raw, initiator: true, peer, both.Token);
                if (!secured.IsLimited) return secured;
                await secured.Stream.DisposeAsync();
            }
            catch (Exception error) when (error is IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
            {
                log.DialFailed(peer, error.Message);
            }
        }
        return null;
    }
}
