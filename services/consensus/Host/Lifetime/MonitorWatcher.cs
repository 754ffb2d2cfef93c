using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peerset;
using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Lifetime;

/// <summary>
/// Adds the metrics that are made or published on this machine to the cache, and handles alerts. Metrics of other peers are in the cache already when the monitor
/// receives them.
/// </summary>
public sealed class MonitorWatcher(
    CallInvoker monitor, MetricCache metrics, AlertHandler alerts, TimeProvider clock, ILoggerFactory loggers) : BackgroundService
{
    private static readonly Metadata LocalOnly = new() { { "metrics-origin", "local" } };

    private readonly V1.Monitor.MonitorClient _client = new(monitor);
    private readonly ILogger _logger = loggers.CreateLogger("cluster");

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        StreamReconnector.RunAsync(FollowMetricsAsync, error => ClusterLog.ServiceAway(_logger, "monitor", error), clock, stoppingToken),
        StreamReconnector.RunAsync(FollowAlertsAsync, error => ClusterLog.ServiceAway(_logger, "monitor", error), clock, stoppingToken));

    private async Task FollowMetricsAsync(Action alive, CancellationToken cancellationToken)
    {
        using var call = _client.WatchLatest(new V1.Empty(), LocalOnly, cancellationToken: cancellationToken);
        var first = true;
        while (await call.ResponseStream.MoveNext(cancellationToken))
        {
            alive();
            var message = call.ResponseStream.Current;
            if (first)
                metrics.Reset(message.Metrics.Select(MetricMapper.ToModel));
            else
                metrics.Update(message.Metrics.Select(MetricMapper.ToModel), message.Expired.Select(MetricMapper.ToModel));
            first = false;
        }
    }

    private async Task FollowAlertsAsync(Action alive, CancellationToken cancellationToken)
    {
        using var call = _client.WatchAlerts(new V1.Empty(), cancellationToken: cancellationToken);
        while (await call.ResponseStream.MoveNext(cancellationToken))
        {
            alive();
            alerts.Handle(call.ResponseStream.Current);
        }
    }
}
