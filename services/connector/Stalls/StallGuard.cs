using KuboRpc;

namespace Cluster.Connector.Stalls;

/// <summary>
/// Completes the pins that the IPFS daemon fails to fetch. It first dials the pin's origins again, then reconnects the IPFS daemon to that
/// of another peer, and after <c>pin_timeout</c> it copies the blocks over the cluster's connection. It takes the place of the client below
/// the checks of space and the pauses for garbage collection, so these also apply to the remedies. Thread-safe.
/// </summary>
public sealed class StallGuard(IKuboRepository kubo, IStallRemedies remedies, TimeSpan pinTimeout, TimeProvider timeProvider)
    : PinDecorator(kubo)
{
    // Kubo reports its progress twice a second.
    private static readonly TimeSpan MinStallTime = TimeSpan.FromMilliseconds(900);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RedialDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxReconnectDelay = TimeSpan.FromSeconds(10);

    private readonly SwarmOutage _outage = new(pinTimeout, timeProvider);
    private readonly TimeSpan _reconnectDelay = pinTimeout / 4 < MaxReconnectDelay ? pinTimeout / 4 : MaxReconnectDelay;

    /// <summary>The timestamp at which any fetch last received blocks.</summary>
    private long _arrivalAt = timeProvider.GetTimestamp();

    /// <summary>Whether no fetch makes progress. Otherwise a stalled one may only wait for its share of the link.</summary>
    private bool IsLinkIdle => timeProvider.GetElapsedTime(Volatile.Read(ref _arrivalAt)) >= _reconnectDelay;

    /// <inheritdoc/>
    public override Task<KuboPinOutcome> PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress = null, CancellationToken cancellationToken = default) =>
        request.IsBatchOnly ? Kubo.PinAsync(request, progress, cancellationToken) : FetchAsync(request, progress, cancellationToken);

    private async Task<KuboPinOutcome> FetchAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        var fetch = new WatchedFetch(progress, () => Volatile.Write(ref _arrivalAt, timeProvider.GetTimestamp()), timeProvider);
        KuboPinOutcome outcome;
        try
        {
            // The second request finds all supplied blocks stored, and needs no watcher, because no remedy is left.
            outcome = await PinAndWatchAsync(request, fetch, cancellationToken) ?? await Kubo.PinAsync(request, fetch, cancellationToken);
        }
        catch (KuboException error) when (error.Cause == KuboErrorCause.NoProgress)
        {
            if (!await CopyAsync(request, fetch, cancellationToken) || fetch.Help != KuboFetchHelp.BlocksSupplied)
                throw;
            outcome = await Kubo.PinAsync(request, fetch, cancellationToken);
        }

        fetch.Complete();
        return outcome;
    }

    /// <returns>Null if the request was ended, because it has not noticed the supplied blocks.</returns>
    private async Task<KuboPinOutcome?> PinAndWatchAsync(KuboPinRequest request, WatchedFetch fetch, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var pinning = Kubo.PinAsync(request, fetch, ended.Token);
        var watching = WatchAsync(request, fetch, ended.Token);
        await Task.WhenAny(pinning, watching);
        await ended.CancelAsync();
        await Task.WhenAll(pinning, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var hadHolder = await watching;
        if (pinning.IsCanceled && !cancellationToken.IsCancellationRequested)
            return null;
        var outcome = await pinning;
        if (hadHolder && fetch.Help != KuboFetchHelp.BlocksSupplied)
            _outage.End();
        return outcome;
    }

    /// <summary>
    /// Runs until it is cancelled or the request must be repeated. It reconnects and copies at most once, because both read all stored
    /// blocks of the pin.
    /// </summary>
    /// <returns>Whether the fetch has stalled at a block that another peer had.</returns>
    private async Task<bool> WatchAsync(KuboPinRequest request, WatchedFetch fetch, CancellationToken cancellationToken)
    {
        // An update reports no progress while it fetches, and turns into an ordinary pin after pin_timeout.
        var silentTime = request.UpdateFrom is null ? TimeSpan.Zero : pinTimeout;
        var start = timeProvider.GetTimestamp();
        var hasCopied = false;
        Reconnection? reconnection = null;
        try
        {
            while (await TryWaitAsync(cancellationToken))
            {
                // A running pin takes a block up only if it is stored under the very CID that the pin waits for. Kubo stores all
                // supplied blocks as version 1.
                if (fetch.Help == KuboFetchHelp.BlocksSupplied && fetch.IdleTime >= MinStallTime)
                    break;

                // With the Pinning Service API, our IPFS daemon and the client's dial each other at the same time. If the dials cross, both
                // fail. Kubo repeats no failed dial, and does not replace a connection that breaks during the fetch.
                if (request.Origins.Count > 0 && fetch.IdleTime >= RedialDelay)
                    remedies.RedialOrigins(request);
                if (!hasCopied && fetch.IdleTime >= MinStallTime && _outage.IsEstablished)
                {
                    hasCopied = true;
                    await CopyAsync(request, fetch, cancellationToken);
                }
                else if (reconnection is null && fetch.IdleTime >= _reconnectDelay && IsLinkIdle
                    && timeProvider.GetElapsedTime(start) - silentTime >= _reconnectDelay)
                {
                    reconnection = await remedies.ReconnectAsync(request, cancellationToken);
                    if (reconnection == Reconnection.NotNeeded)
                        reconnection = null;
                    if (reconnection is Reconnection.Made or Reconnection.NotMade)
                        _outage.Observe(isProven: false);
                    if (reconnection == Reconnection.Made)
                        fetch.MarkReconnected();
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The pin has ended and has its own result.
        }

        return reconnection is Reconnection.Made or Reconnection.NotMade;
    }

    // Nearly all pins end during the first wait, and an exception would cost more than the rest of their work here.
    private async Task<bool> TryWaitAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(CheckInterval, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !cancellationToken.IsCancellationRequested;
    }

    private Task<bool> CopyAsync(KuboPinRequest request, WatchedFetch fetch, CancellationToken cancellationToken)
    {
        return remedies.CopyAsync(request, OnReceived, cancellationToken);

        void OnReceived(int bytes)
        {
            _outage.Observe(isProven: true);
            fetch.AddSupplied(bytes);
        }
    }
}
