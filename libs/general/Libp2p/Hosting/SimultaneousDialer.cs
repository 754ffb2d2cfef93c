using Libp2p.Transport;

namespace Libp2p.Hosting;

/// <summary>Dials a peer that may dial this host at the same moment, so that both routers let the connection in.</summary>
/// <param name="add">Adds a secured connection to the host; its second argument is whether it counts as inbound.</param>
internal sealed class SimultaneousDialer(
    ITransport transport, ConnectionUpgrader upgrader, ConnectionPool connections, Func<SecuredConnection, bool, Task<PeerConnection>> add, CancellationToken stopping)
{
    /// <summary>Dials a peer that may dial this host at the same moment.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="addresses">Its addresses, which are all dialled at once.</param>
    /// <param name="client">Whether this host begins the handshakes; the other one does not then.</param>
    /// <param name="dial">Connects to one of the addresses; null for an ordinary dial, which the peer does not expect.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <returns>Whether there is a direct connection.</returns>
    public async Task<bool> DialAsync(PeerId peer, IReadOnlyList<Multiaddr> addresses, bool client, Libp2pHost.PortDial? dial, CancellationToken cancellationToken)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping);
        var attempts = addresses.Where(transport.CanDial).Select(a => DialAsync(peer, a, client, dial, race.Token)).ToList();
        while (attempts.Count > 0 && connections.FindDirect(peer) is null)
        {
            var done = await Task.WhenAny(attempts);
            attempts.Remove(done);
            if (await done) break;
        }
        await race.CancelAsync();
        await Task.WhenAll(attempts);
        return connections.FindDirect(peer) is not null;
    }

    private async Task<bool> DialAsync(PeerId peer, Multiaddr address, bool client, Libp2pHost.PortDial? dial, CancellationToken cancellationToken)
    {
        try
        {
            // An ordinary dial does not leave from the listen port: its router would remember a failed one.
            var raw = await (dial is null ? transport.DialFromAnyPortAsync(address, cancellationToken) : dial(transport, address, cancellationToken));
            SecuredConnection secured;
            // The attempts are cancelled as soon as the host has a connection, so only a handshake may be aborted.
            using (cancellationToken.UnsafeRegister(static state => ((Stream)state!).Dispose(), raw.Stream))
                secured = await upgrader.UpgradeAsync(raw, client, peer, cancellationToken) with { IsPunched = dial is not null };
            if (secured.RemoteKey.PeerId == peer)
            {
                await add(secured, !client);
                return true;
            }
            await secured.Stream.DisposeAsync();
            return false;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
    }
}
