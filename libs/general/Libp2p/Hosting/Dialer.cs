using System.Collections.Concurrent;
using Libp2p.Resolving;
using Libp2p.Transport;

namespace Libp2p.Hosting;

/// <summary>
/// Connects to a peer. Several addresses are dialled in parallel, staggered, and the first secured connection wins. Concurrent calls for
/// the same peer and addresses share one dial.
/// </summary>
internal sealed class Dialer(
    HostOptions options,
    IReadOnlyList<ITransport> transports,
    ConnectionUpgrader upgrader,
    HostMetrics metrics,
    HostLog log,
    Func<Multiaddr, bool>? isOwn = null)
{
    private const int MaxConcurrent = 8;
    private const int MaxAddresses = 128;

    private readonly ConcurrentDictionary<PeerId, Dial> _underWay = new();
    private readonly DialBackoff _backoff = new(options.Time);
    private readonly AddressResolver _resolver = new(options.Dns ?? new SystemDnsResolver());

    public Task<IReadOnlyList<Multiaddr>> ResolveAsync(Multiaddr address, CancellationToken cancellationToken) => _resolver.ResolveAsync(address, cancellationToken);

    /// <summary>Returns the peer that listens at an address without names. The connection is closed; a dial to the peer opens one.</summary>
    public async Task<PeerId> IdentifyAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        var transport = transports.FirstOrDefault(t => t.CanDial(address)) ?? throw new NotSupportedException($"{address} cannot be dialled.");
        using var limit = new CancellationTokenSource(options.DialTimeout, options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        var secured = await SecureAsync(null, await transport.DialFromAnyPortAsync(address, both.Token), both.Token);
        await secured.Stream.DisposeAsync();
        return PeerId.FromPublicKey(secured.RemoteKey);
    }

    /// <summary>An active dial and its addresses.</summary>
    private sealed class Dial(IReadOnlyList<Multiaddr> addresses, bool ignoreBackoff, Func<Dial, Task<PeerConnection>> run)
    {
        private readonly Lock _gate = new();
        private Task<PeerConnection>? _result;

        private IReadOnlyList<Multiaddr> Addresses => addresses;

        private bool IgnoresBackoff => ignoreBackoff;

        /// <summary>The result; the first access starts the dial.</summary>
        public Task<PeerConnection> Result
        {
            get
            {
                lock (_gate) return _result ??= run(this);
            }
        }

        /// <summary>Whether this dial includes all attempts of another one.</summary>
        public bool Covers(Dial other) => (ignoreBackoff || !other.IgnoresBackoff) && other.Addresses.All(addresses.Contains);
    }

    /// <summary>Dials a peer, or joins an active dial that includes the same attempts.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="addresses">Its addresses.</param>
    /// <param name="ignoreBackoff">Whether to dial addresses that failed recently.</param>
    /// <param name="connected">Returns an existing connection to the peer, if any.</param>
    /// <param name="adopt">Receives the secured connection.</param>
    /// <param name="failed">Receives the failure, also if no caller waits for it any more.</param>
    /// <param name="stopping">Cancelled when the host stops.</param>
    /// <param name="cancellationToken">Cancels the wait of this caller.</param>
    public async Task<PeerConnection> DialAsync(
        PeerId peer, IReadOnlyList<Multiaddr> addresses, bool ignoreBackoff, Func<PeerConnection?> connected, Func<SecuredConnection, Task<PeerConnection>> adopt,
        Action<DialException> failed, CancellationToken stopping, CancellationToken cancellationToken)
    {
        var own = new Dial(addresses, ignoreBackoff, dial => Task.Run(async () =>
        {
            try
            {
                // The dial of another caller may have ended since this one saw that there is no connection.
                return connected() ?? await DialCoreAsync(peer, addresses, ignoreBackoff, adopt, stopping);
            }
            catch (DialException e)
            {
                failed(e);
                throw;
            }
            finally
            {
                _underWay.TryRemove(new KeyValuePair<PeerId, Dial>(peer, dial));
            }
        }, CancellationToken.None));
        // Cancelling one caller does not stop the dial for the others; the host's shutdown and the timeout bound it.
        var joined = _underWay.AddOrUpdate(peer, own, (_, present) => present.Covers(own) ? present : own);
        return await joined.Result.WaitAsync(cancellationToken);
    }

    private async Task<PeerConnection> DialCoreAsync(
        PeerId peer, IReadOnlyList<Multiaddr> addresses, bool ignoreBackoff, Func<SecuredConnection, Task<PeerConnection>> adopt, CancellationToken stopping)
    {
        using var activity = HostActivityNames.Source.StartActivity("libp2p.dial");
        activity?.SetTag("peer", peer.ToString());
        using var limit = new CancellationTokenSource(options.DialTimeout, options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
        try
        {
            var ranked = await PrepareAsync(peer, addresses, ignoreBackoff, both.Token);
            var secured = await RaceAsync(peer, ranked, both.Token);
            _backoff.Reset(peer);
            metrics.Dialled("ok");
            return await adopt(secured);
        }
        catch (DialException e)
        {
            metrics.Dialled(e.Failure.ToString());
            log.DialFailed(peer, e.Message);
            activity?.SetTag("failure", e.Failure.ToString()).SetTag("attempts", e.Attempts.Count).SetStatus(System.Diagnostics.ActivityStatusCode.Error, e.Message);
            throw;
        }
        catch (ResourceLimitException e)
        {
            throw new DialException(peer, DialFailure.LimitReached, e.Message);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            throw new DialException(peer, DialFailure.TimedOut, $"its addresses were not resolved within {options.DialTimeout.TotalSeconds:0.#} s.");
        }
    }

    private async Task<List<(Multiaddr Address, TimeSpan Delay)>> PrepareAsync(
        PeerId peer, IReadOnlyList<Multiaddr> addresses, bool ignoreBackoff, CancellationToken cancellationToken)
    {
        if (addresses.Count == 0) throw new DialException(peer, DialFailure.NoAddresses, "no address of it is known.");
        var resolved = new List<Multiaddr>();
        var errors = new List<IOException>();
        foreach (var address in addresses)
        {
            foreach (var found in await _resolver.ResolveAsync(address, errors, cancellationToken))
            {
                // A record may name another peer than the one that is wanted.
                if (found.PeerId is { } named && named != peer) continue;
                resolved.Add(WebSocketTransport.WithServerName(found.WithoutPeer(), address));
            }
        }
        if (resolved.Count == 0)
            throw new DialException(peer, DialFailure.Unresolved, $"no address was found for {string.Join(", ", addresses)}{(errors.Count > 0 ? $" ({errors[0].Message})" : "")}.");
        var dialable = resolved.Where(a => transports.Any(t => t.CanDial(a))).Take(MaxAddresses).ToList();
        if (dialable.Count == 0)
            throw new DialException(peer, DialFailure.NoDialableAddresses, $"none of its addresses can be dialled: {string.Join(", ", resolved)}.");
        var own = isOwn is null ? [] : dialable.Where(isOwn).ToList();
        if (own.Count == dialable.Count)
            throw new DialException(peer, [.. own.Select(a => new DialAttempt(a, DialFailure.Self, "this host itself listens there (dial to self attempted)"))], null);
        dialable.RemoveAll(own.Contains);
        if (!ignoreBackoff)
        {
            var blocked = dialable.Where(a => _backoff.IsBlocked(peer, a)).ToList();
            if (blocked.Count == dialable.Count)
                throw new DialException(peer, [.. blocked.Select(a => new DialAttempt(a, DialFailure.Backoff, "it failed a short while ago (dial backoff)"))], null);
            dialable.RemoveAll(blocked.Contains);
        }
        return DialRanker.Rank(dialable);
    }

    private async Task<SecuredConnection> RaceAsync(PeerId peer, List<(Multiaddr Address, TimeSpan Delay)> ranked, CancellationToken cancellationToken)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new Dictionary<Task<SecuredConnection>, Multiaddr>();
        var attempts = new List<DialAttempt>();
        Exception? firstError = null;
        long started = options.Time.GetTimestamp();
        int next = 0;
        try
        {
            while (next < ranked.Count || running.Count > 0)
            {
                // With no active attempt the next address is dialled at once, whatever its delay.
                while (next < ranked.Count && running.Count < MaxConcurrent
                    && (running.Count == 0 || options.Time.GetElapsedTime(started) >= ranked[next].Delay))
                {
                    var address = ranked[next++].Address;
                    running.Add(AttemptAsync(peer, address, race.Token), address);
                }
                Task finished;
                // After the first success no further attempt starts; active ones end on their own.
                if (next < ranked.Count && running.Count < MaxConcurrent && !race.IsCancellationRequested)
                {
                    var wait = ranked[next].Delay - options.Time.GetElapsedTime(started);
                    using var timer = CancellationTokenSource.CreateLinkedTokenSource(race.Token);
                    var delay = Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, options.Time, timer.Token);
                    finished = await Task.WhenAny([.. running.Keys, delay]);
                    await timer.CancelAsync();
                    if (finished == delay) continue;
                }
                else
                {
                    finished = await Task.WhenAny(running.Keys);
                }
                var attempt = (Task<SecuredConnection>)finished;
                var tried = running[attempt];
                running.Remove(attempt);
                try
                {
                    return await attempt;
                }
                catch (Exception e)
                {
                    firstError ??= e;
                    attempts.Add(ToDialAttempt(tried, e));
                    if (!race.IsCancellationRequested || e is not OperationCanceledException) _backoff.Failed(peer, tried);
                }
            }
            throw new DialException(peer, attempts, firstError);
        }
        finally
        {
            await race.CancelAsync();
            // The losers end soon; a late winner among them is closed.
            foreach (var loser in running.Keys) _ = DiscardAsync(loser);
        }
    }

    private static async Task DiscardAsync(Task<SecuredConnection> loser)
    {
        try
        {
            await (await loser).Stream.DisposeAsync();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // It lost anyway.
        }
    }

    private async Task<SecuredConnection> AttemptAsync(PeerId peer, Multiaddr address, CancellationToken cancellationToken)
    {
        var transport = transports.First(t => t.CanDial(address));
        var raw = await transport.DialAsync(address, peer, cancellationToken);
        try
        {
            return await SecureAsync(peer, raw, cancellationToken);
        }
        catch (UpgradeException e) when (raw.FromListenPort && e.Failure == DialFailure.HandshakeFailed && !cancellationToken.IsCancellationRequested)
        {
            // Two hosts that dial each other from their listen ports at the same moment get one connection, on which both are the dialling side.
            return await SecureAsync(peer, await transport.DialFromAnyPortAsync(address, cancellationToken), cancellationToken);
        }
    }

    private async Task<SecuredConnection> SecureAsync(PeerId? peer, RawConnection raw, CancellationToken cancellationToken)
    {
        using var abort = cancellationToken.UnsafeRegister(static state => ((Stream)state!).Dispose(), raw.Stream);
        try
        {
            return await upgrader.UpgradeAsync(raw, initiator: true, peer, cancellationToken);
        }
        catch (IOException e) when (cancellationToken.IsCancellationRequested && e is not UpgradeException { Failure: DialFailure.OtherNetwork })
        {
            throw new OperationCanceledException("The dial was cancelled.", e, cancellationToken);
        }
    }

    private DialAttempt ToDialAttempt(Multiaddr address, Exception e) => e switch
    {
        UpgradeException u => new DialAttempt(address, u.Failure, u.Message),
        TransportException t => new DialAttempt(
            address,
            t.Failure switch
            {
                TransportFailure.Refused => DialFailure.Refused,
                TransportFailure.Unreachable => DialFailure.Unreachable,
                TransportFailure.TimedOut => DialFailure.TimedOut,
                _ => DialFailure.Other,
            },
            t.Message),
        OperationCanceledException => new DialAttempt(address, DialFailure.TimedOut, $"no connection within {options.DialTimeout.TotalSeconds:0.#} s"),
        _ => new DialAttempt(address, DialFailure.Other, e.Message),
    };
}
