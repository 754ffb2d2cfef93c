using Libp2p.Hosting;

namespace Libp2p.Identify;

/// <summary>Sends changes of protocols and addresses to all connected peers that support identify push. Thread-safe.</summary>
internal sealed class IdentifyPushScheduler(IdentifyService identify, ConnectionPool connections, Peerstore peerstore, TimeProvider time, HostLog log, CancellationToken stopping)
    : IDisposable
{
    // A change waits this long for others, because Go limits the rate of pushes.
    private static readonly TimeSpan PushDelay = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private ITimer? _timer;
    private bool _enabled;

    /// <summary>Starts to send changes; earlier ones are part of the first identify message.</summary>
    public void Enable()
    {
        lock (_gate) _enabled = true;
    }

    /// <summary>Requests a push.</summary>
    public void Schedule()
    {
        lock (_gate)
        {
            if (!_enabled) return;
            _timer ??= time.CreateTimer(_ => _ = PushAsync(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _timer.Change(PushDelay, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Sends no more changes.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _enabled = false;
            _timer?.Dispose();
        }
    }

    private async Task PushAsync()
    {
        foreach (var peer in connections.Peers)
        {
            if (!peerstore.Protocols(peer).Contains(IdentifyService.PushProtocol) || connections.SelectConnection(peer) is not { } connection) continue;
            try
            {
                await identify.PushAsync(connection, stopping);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException or TimeoutException)
            {
                log.IdentifyFailed(peer, e.Message);
            }
        }
    }
}
