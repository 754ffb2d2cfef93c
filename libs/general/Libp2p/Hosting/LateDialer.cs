using System.Collections.Concurrent;
using Libp2p.Relay;

namespace Libp2p.Hosting;

/// <summary>
/// Connects to peers whose link is too slow for an ordinary dial. That needs about four round trips, and its timeout must be short, because
/// callers wait for it. There is one late dial for a peer at a time. Thread-safe.
/// </summary>
internal sealed class LateDialer(
    HostOptions options, IReadOnlyList<ITransport> transports, ConnectionUpgrader upgrader, HostLog log, CancellationToken stopping)
{
    private const int MaxPeers = 64;
    private const int MaxAddresses = 4;

    private readonly ConcurrentDictionary<PeerId, bool> _underWay = new();

    /// <summary>Dials the direct addresses at which a dial has timed out. It reports failures only to the log.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="failed">The attempts of that dial.</param>
    /// <param name="isConnected">Returns whether the connection is no longer needed.</param>
    /// <param name="adopt">Receives the secured connection.</param>
    public async Task DialAsync(
        PeerId peer, IEnumerable<DialAttempt> failed, Func<bool> isConnected, Func<SecuredConnection, Task<PeerConnection>> adopt)
    {
        var late = failed.Where(static attempt => attempt.Failure == DialFailure.TimedOut).Select(static attempt => attempt.Address)
            .Where(static address => !CircuitTransport.IsRelayed(address)).OrderBy(static address => address.IsPrivate);
        if (options.LateDialTimeout <= TimeSpan.Zero || _underWay.Count >= MaxPeers || !_underWay.TryAdd(peer, true))
            return;
        try
        {
            using var limit = new CancellationTokenSource(options.LateDialTimeout, options.Time);
            using var race = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            await Task.WhenAll(late.Take(MaxAddresses).Select(async address =>
            {
                if (await TryConnectAsync(peer, address, isConnected, adopt, race.Token))
                    await race.CancelAsync();
            }));
        }
        finally
        {
            _underWay.TryRemove(peer, out _);
        }
    }

    private async Task<bool> TryConnectAsync(
        PeerId peer, Multiaddr address, Func<bool> isConnected, Func<SecuredConnection, Task<PeerConnection>> adopt,
        CancellationToken cancellationToken)
    {
        try
        {
            // The listen port stays free for the ordinary dials and the hole punching that go on meanwhile.
            var raw = await transports.First(transport => transport.CanDial(address)).DialFromAnyPortAsync(address, cancellationToken);
            if (isConnected())
            {
                await raw.Stream.DisposeAsync();
                return true;
            }

            SecuredConnection secured;
            using (cancellationToken.UnsafeRegister(static state => ((Stream)state!).Dispose(), raw.Stream))
                secured = await upgrader.UpgradeAsync(raw, initiator: true, peer, cancellationToken);
            await adopt(secured);
            return true;
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            if (!cancellationToken.IsCancellationRequested)
                log.DialFailed(peer, error.Message);
            return false;
        }
    }
}
