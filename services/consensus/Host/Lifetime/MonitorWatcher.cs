using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peerset;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Lifetime;

/// <summary>
/// Adds the metrics that are made or published on this machine to the cache, and handles alerts. Metrics of other peers are in the cache already when the monitor
/// receives them.
/// </summary>
public sealed class MonitorWatcher(CallInvoker monitor, MetricCache metrics, AlertHandler alerts, TimeProvider clock, ILogger logger)
{
    private static readonly Metadata LocalOnly = new() { { "metrics-origin", "local" } };

    private readonly V1.Monitor.MonitorClient _client = new(monitor);

    /// <summary>Creates the worker that receives metrics.</summary>
    public IWorker CreateMetricWatcher() => new StreamWorker("metric-watcher", ServiceName.Monitor, FollowMetricsAsync, clock, logger);

    /// <summary>Creates the worker that receives alerts.</summary>
    public IWorker CreateAlertWatcher() => new StreamWorker("alert-watcher", ServiceName.Monitor, FollowAlertsAsync, clock, logger);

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

        // Alerts are rare, so the headers have to show that the monitor is there.
        await call.ResponseHeadersAsync;
        alive();
        while (await call.ResponseStream.MoveNext(cancellationToken))
            alerts.Handle(call.ResponseStream.Current);
    }
}
