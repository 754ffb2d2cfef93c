using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Cluster.Monitor.Informers;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Monitor.Clients;

/// <summary>Watches the health of the IPFS daemon, so that the first metrics are published as soon as it responds.</summary>
public sealed class IpfsHealthWatcher(Connector.ConnectorClient connector, TimeProvider time, ILogger logger)
{
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IpfsIdentity? _identity;
    private volatile bool _up;
    private volatile bool _isCollecting;

    /// <summary>Raised when the IPFS daemon becomes available or was replaced by another one.</summary>
    public event Action? IpfsAvailable;

    /// <summary>Raised when <see cref="IsCollecting"/> has changed.</summary>
    public event Action? CollectingChanged;

    /// <summary>Whether the IPFS daemon collects garbage or is about to.</summary>
    public bool IsCollecting => _isCollecting;

    /// <summary>The last known identity of the IPFS daemon, or null.</summary>
    public IpfsIdentity? Identity => _identity;

    /// <summary>Whether the IPFS daemon is available.</summary>
    public bool IsUp => _up;

    /// <summary>Completes when the identity of the IPFS daemon is known.</summary>
    public Task IdentityReceived => _known.Task;

    /// <summary>Watches until canceled, then returns. Reconnects when the connector restarts.</summary>
    public Task RunAsync(CancellationToken cancellationToken) =>
        StreamReconnector.RunAsync(WatchAsync, reason => MonitorLog.ConnectorGone(logger, reason), time, cancellationToken);

    private async Task WatchAsync(Action connected, CancellationToken cancellationToken)
    {
        try
        {
            using var call = connector.WatchHealth(new Empty(), cancellationToken: cancellationToken);
            await foreach (var health in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                connected();
                OnHealthChanged(health);
            }
        }
        finally
        {
            _up = false;
            SetCollecting(false);
        }
    }

    private void SetCollecting(bool isCollecting)
    {
        if (Interlocked.Exchange(ref _isCollecting, isCollecting) != isCollecting)
            CollectingChanged?.Invoke();
    }

    private void OnHealthChanged(DaemonHealth health)
    {
        var cameUp = health.Up && !_up;
        _up = health.Up;
        if (health.Up && health.Id is { Id.Length: > 0 } id)
        {
            cameUp |= _identity?.Id != id.Id;
            _identity = new IpfsIdentity(id.Id, [.. id.Addresses]);
            _known.TrySetResult();
        }
        SetCollecting(health.AnnouncesCollection);
        if (cameUp)
            IpfsAvailable?.Invoke();
    }
}
