namespace KuboRpc;

/// <summary>
/// Connects the IPFS daemon to the origins of pins, in the background. The pins of one client all name the same addresses, so they share
/// the dials. Thread-safe.
/// </summary>
/// <param name="connect">Dials one multiaddress.</param>
/// <param name="observer">Receives the errors of failed dials.</param>
/// <param name="timeProvider">The clock.</param>
internal sealed class OriginDialer(Func<string, CancellationToken, Task> connect, KuboObserver observer, TimeProvider timeProvider)
    : IAsyncDisposable
{
    /// <summary>The maximum number of origins that are dialled for one pin, as in v1.1.6.</summary>
    internal const int MaxOrigins = 10;

    /// <summary>The maximum number of concurrent dials for new pins.</summary>
    internal const int MaxFirstDials = 256;

    /// <summary>
    /// The maximum number of concurrent dials for stalled pins. It is low because their origins are often offline, and such dials delay
    /// the other dials of the IPFS daemon.
    /// </summary>
    internal const int MaxRedials = 32;

    /// <summary>The time from the end of a repeated dial to the next one of the same address.</summary>
    internal static readonly TimeSpan RedialInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly Dictionary<string, Task> _dials = [];
    private readonly HashSet<string> _recent = [];
    private readonly Queue<(string Origin, long Since)> _recentInOrder = [];
    private int _redials;

    /// <summary>Dials the origins of a new pin.</summary>
    public void Dial(IReadOnlyList<string> origins) => Start(origins, isRedial: false);

    /// <summary>Dials the origins of a stalled pin again, unless that was done recently. Call it regularly while the pin stalls.</summary>
    public void Redial(IReadOnlyList<string> origins) => Start(origins, isRedial: true);

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        Task[] dials;
        lock (_lock)
            dials = [.. _dials.Values];
        await Task.WhenAll(dials);
        _closing.Dispose();
    }

    private void Start(IReadOnlyList<string> origins, bool isRedial)
    {
        if (origins.Count == 0)
            return;
        lock (_lock)
        {
            while (_recentInOrder.TryPeek(out var oldest) && timeProvider.GetElapsedTime(oldest.Since) >= RedialInterval)
                _recent.Remove(_recentInOrder.Dequeue().Origin);
            foreach (var origin in origins.Take(MaxOrigins))
            {
                if (_closing.IsCancellationRequested || (isRedial ? _redials >= MaxRedials : _dials.Count - _redials >= MaxFirstDials))
                    return;
                if (_dials.ContainsKey(origin) || (isRedial && _recent.Contains(origin)))
                    continue;
                _redials += isRedial ? 1 : 0;
                _dials[origin] = DialAsync(origin, isRedial, _closing.Token);
            }
        }
    }

    private async Task DialAsync(string origin, bool isRedial, CancellationToken cancellationToken)
    {
        try
        {
            // A dial can end at once. Yielding lets the caller add it to the table before the code below removes it.
            await connect(origin, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        catch (KuboException failure)
        {
            observer.SwarmConnectFailed(failure);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The client is being closed.
        }
        finally
        {
            lock (_lock)
            {
                _dials.Remove(origin);
                if (isRedial)
                {
                    _redials--;
                    _recent.Add(origin);
                    _recentInOrder.Enqueue((origin, timeProvider.GetTimestamp()));
                }
            }
        }
    }
}
