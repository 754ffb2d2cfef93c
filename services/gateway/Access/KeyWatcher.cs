using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Access;

/// <summary>Keeps the <see cref="KeyRing"/> current. While consensus is away, the last list applies.</summary>
internal sealed class KeyWatcher(ServiceClients peer, KeyRing keys, ILogger logger) : BackgroundService
{
    /// <summary>Logged once, if the APIs are found open.</summary>
    public string? OpenWarning { get; set; }

    /// <summary>Whether the content gateway can serve no pin until the cluster has a key.</summary>
    public bool GatewayNeedsKey { get; init; }

    /// <summary>Whether the peer only follows. It has its own operator, so keys neither open nor close its APIs.</summary>
    public bool IsFollower { get; init; }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!IsFollower)
            return StreamReconnector.RunAsync(WatchAsync, reason => KeyLog.Unavailable(logger, reason), peer.Time, stoppingToken);
        Apply(new WatchAccessResponse());
        return Task.CompletedTask;
    }

    private async Task WatchAsync(Action onMessage, CancellationToken cancellationToken)
    {
        using var call = peer.Access.WatchAccess(new WatchAccessRequest(), cancellationToken: cancellationToken);
        await foreach (var access in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            Apply(access);
            onMessage();
        }
    }

    private void Apply(WatchAccessResponse access)
    {
        if (GatewayNeedsKey && !access.Closed && !keys.WhenKnown.IsCompleted)
            KeyLog.NoKeysForContent(logger);
        keys.Apply(access);
        if (access.Closed || OpenWarning is null)
            return;
        KeyLog.PartlyOpen(logger, OpenWarning);
        OpenWarning = null;
    }
}
