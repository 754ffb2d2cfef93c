namespace KuboRpc;

/// <summary>
/// Connects the IPFS daemon to the origins of pins, in the background. The pins of one client all name the same addresses, so they share
/// the dials. Thread-safe.
/// </summary>
/// <param name="connect">Dials one multiaddress.</param>
/// <param name="observer">Is told of the dials that fail.</param>
/// <param name="timeProvider">The clock.</param>
internal sealed class OriginDialer(Func<string, CancellationToken, Task> connect, KuboObserver observer, TimeProvider timeProvider)
    : IAsyncDisposable
{
    /// <summary>The number of origins that count for one pin, as in v1.1.6.</summary>
    internal const int MaxOrigins = 10;

    /// <summary>The number of dials that may run at once for pins that begin.</summary>
    internal const int MaxFirstDials = 256;

    /// <summary>The same for stalled pins. It is low because their origins are often gone, and they would delay other dials.</summary>
    internal const int MaxRedials = 32;

    /// <summary>The time from the end of a repeated dial to the next one of the same address.</summary>
    internal static readonly TimeSpan RedialInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly Dictionary<string, Task> _dials = [];
    private readonly HashSet<string> _resting = [];
    private readonly Queue<(string Origin, long Since)> _restingOrder = [];
    private int _redials;

    /// <summary>Dials the origins of a pin that begins.</summary>
    public void Dial(IReadOnlyList<string> origins) => Start(origins, isRedial: false);

    /// <summary>Dials those origins of a stalled pin whose turn has come. The caller repeats this for as long as the pin stalls.</summary>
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
            while (_restingOrder.TryPeek(out var oldest) && timeProvider.GetElapsedTime(oldest.Since) >= RedialInterval)
                _resting.Remove(_restingOrder.Dequeue().Origin);
            foreach (var origin in origins.Take(MaxOrigins))
            {
                if (_closing.IsCancellationRequested || (isRedial ? _redials >= MaxRedials : _dials.Count - _redials >= MaxFirstDials))
                    return;
                if (_dials.ContainsKey(origin) || (isRedial && _resting.Contains(origin)))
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
            // A dial can end at once. It yields even then, so that the caller has added it to the table before it is removed.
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
                    _resting.Add(origin);
                    _restingOrder.Enqueue((origin, timeProvider.GetTimestamp()));
                }
            }
        }
    }
}
