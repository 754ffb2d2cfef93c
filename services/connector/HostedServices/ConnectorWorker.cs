using Cluster.Connector.Clients;
using Cluster.Connector.Uploads;
using Cluster.Hosting.Lifetime;
using Grpc.Core;
using KuboRpc;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Connector.HostedServices;

/// <summary>Everything that runs in the connector by itself.</summary>
public sealed class ConnectorWorker : BackgroundService
{
    private readonly IpfsHealthWatcher _health;
    private readonly PinKeeper _pins;
    private readonly InformerTrigger _trigger;

    public ConnectorWorker(KuboClient client, IpfsHealthWatcher health, PinKeeper pins, InformerTrigger trigger, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(health);
        _health = health;
        _pins = pins;
        _trigger = trigger;
        client.Gate.LimitChanged += limiting =>
        {
            if (limiting)
                ConnectorLog.Limiting(logger);
            else
                ConnectorLog.LimitLifted(logger);
            // Check the IPFS daemon immediately, so that watchers are notified.
            health.RequestCheck();
        };
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await TaskGroup.RunAsync([_health.RunAsync, _pins.RunAsync, _trigger.RunAsync], stoppingToken);
        }
        catch (Exception e) when (stoppingToken.IsCancellationRequested && e is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled })
        {
            // The service stops.
        }
    }
}
