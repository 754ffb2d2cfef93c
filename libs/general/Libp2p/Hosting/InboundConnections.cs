using Libp2p.Transport;

namespace Libp2p.Hosting;

/// <summary>Accepts connections and secures them, within the limits of the host.</summary>
/// <param name="add">Adds a secured connection to the host.</param>
internal sealed class InboundConnections(
    HostOptions options, ConnectionUpgrader upgrader, ResourceManager ledger, HostObservers observers, HostLog log, Func<SecuredConnection, Task<PeerConnection>> add,
    CancellationToken stopping)
{
    /// <summary>Accepts the connections of a listener until the host stops.</summary>
    public async Task AcceptAsync(ITransportListener listener)
    {
        try
        {
            while (await listener.AcceptAsync(stopping) is { } raw)
            {
                if (await TryBeginAsync(raw)) _ = SecureAsync(raw);
            }
        }
        catch (OperationCanceledException)
        {
            // The host stops.
        }
        catch (Exception e)
        {
            log.ListenerFailed(e, listener.Address);
        }
    }

    /// <summary>Secures a connection through a relay; returns null if that fails or exceeds a limit.</summary>
    public async Task<PeerConnection?> SecureRelayedAsync(RawConnection raw) => await TryBeginAsync(raw) ? await SecureAsync(raw) : null;

    private async Task<bool> TryBeginAsync(RawConnection raw)
    {
        if (ledger.TryBeginInbound() is not { } refusal) return true;
        log.ConnectionRefused(raw.Remote, refusal);
        await raw.Stream.DisposeAsync();
        return false;
    }

    private async Task<PeerConnection?> SecureAsync(RawConnection raw)
    {
        await Task.Yield();
        using var activity = HostActivityNames.Source.StartActivity("libp2p.accept");
        try
        {
            using var limit = new CancellationTokenSource(options.HandshakeTimeout, options.Time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            // A blocked read or write ends with the connection, whatever the layers do with the token.
            using var abort = both.Token.UnsafeRegister(static state => ((Stream)state!).Dispose(), raw.Stream);
            return await add(await upgrader.UpgradeAsync(raw, initiator: false, expected: null, both.Token));
        }
        catch (ResourceLimitException e)
        {
            log.ConnectionRefused(raw.Remote, e.Limit);
        }
        catch (OperationCanceledException)
        {
            ReportFailed(raw.Remote, DialFailure.TimedOut, $"it was not secured within {options.HandshakeTimeout.TotalSeconds:0.#} s");
        }
        catch (Exception e)
        {
            ReportFailed(raw.Remote, (e as UpgradeException)?.Failure ?? DialFailure.Other, e.Message);
        }
        finally
        {
            ledger.EndInbound();
        }
        return null;
    }

    private void ReportFailed(Multiaddr remote, DialFailure failure, string reason)
    {
        log.InboundFailed(remote, reason);
        observers.Notify(o => o.OnInboundFailed(remote, failure, reason));
    }
}
