using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Publishes the metrics that the monitor service makes, and sends it those of other peers for its alerts and lists. A restarted monitor receives the valid ones
/// again.
/// </summary>
public sealed class MetricRelayWorker(CallInvoker monitor, MetricGossip gossip, TimeProvider clock, ILoggerFactory loggers) : BackgroundService
{
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(5);

    private readonly V1.Monitor.MonitorClient _client = new(monitor);
    private readonly ILogger _logger = loggers.CreateLogger("cluster");

    /// <summary>Returns whether the metric of a name is kept from the other peers.</summary>
    public required Func<string, bool> IsWithheld { get; init; }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        StreamReconnector.RunAsync(FollowAsync, error => ClusterLog.ServiceAway(_logger, "monitor", error), clock, stoppingToken);

    /// <summary>Runs both directions while the monitor is available; both restart with it, because it loses its metrics.</summary>
    private async Task FollowAsync(Action alive, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var call = _client.WatchOwn(new V1.Empty(), cancellationToken: ending.Token);
        Task[] ways = [SendOwnAsync(call.ResponseStream, alive, ending.Token), RelayAsync(alive, ending.Token)];
        var first = await Task.WhenAny(ways);
        await ending.CancelAsync();
        await Task.WhenAll(ways).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private async Task SendOwnAsync(IAsyncStreamReader<V1.MetricBatch> own, Action alive, CancellationToken cancellationToken)
    {
        while (await own.MoveNext(cancellationToken))
        {
            alive();
            gossip.Publish(own.Current.Metrics.Select(MetricMapper.ToModel).Where(metric => !IsWithheld(metric.Name)));
        }
    }

    private async Task RelayAsync(Action alive, CancellationToken cancellationToken)
    {
        using var reader = gossip.Read();
        await foreach (var metrics in reader.Batches.ReadAllAsync(cancellationToken))
        {
            var request = new V1.PublishRequest();
            request.Metrics.Add(metrics.Select(MetricMapper.ToMessage));
            await _client.PublishAsync(request, deadline: DateTime.UtcNow + CallLimit, cancellationToken: cancellationToken);
            alive();
        }
    }
}
