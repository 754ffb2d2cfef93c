using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Publishes the metrics that the monitor service makes, and sends it those of other peers for its alerts and lists. A restarted monitor receives the valid ones
/// again.
/// </summary>
public sealed class MetricRelay(CallInvoker monitor, MetricGossip gossip, TimeProvider clock, ILogger logger)
{
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(5);

    /// <summary>The informers run at the same moment, but some of them have to ask another service first.</summary>
    private static readonly TimeSpan MaxOwnDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>With this delay, the number of calls to the monitor does not grow with the number of idle peers.</summary>
    private static readonly TimeSpan MaxRelayDelay = TimeSpan.FromSeconds(4);

    private readonly V1.Monitor.MonitorClient _client = new(monitor);

    /// <summary>Returns whether the metric of a name is kept from the other peers.</summary>
    public required Func<string, bool> IsWithheld { get; init; }

    /// <summary>Creates the worker that relays in both directions.</summary>
    public IWorker CreateWorker() => new StreamWorker("metric-relay", ServiceName.Monitor, FollowAsync, clock, logger);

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

    private Task SendOwnAsync(IAsyncStreamReader<V1.MetricBatch> own, Action alive, CancellationToken cancellationToken)
    {
        return ForwardAsync(ReadAsync, PublishAsync, MaxOwnDelay, cancellationToken);

        async Task<IReadOnlyList<Metric>?> ReadAsync(CancellationToken ended)
        {
            if (!await own.MoveNext(ended))
                return null;
            alive();
            return [.. own.Current.Metrics.Select(MetricMapper.ToModel)];
        }

        Task PublishAsync(IReadOnlyList<Metric> metrics)
        {
            gossip.Publish(metrics.Where(metric => !IsWithheld(metric.Name)));
            return Task.CompletedTask;
        }
    }

    private async Task RelayAsync(Action alive, CancellationToken cancellationToken)
    {
        using var reader = gossip.Read();
        await ForwardAsync(ReadAsync, PublishAsync, MaxRelayDelay, cancellationToken);

        async Task<IReadOnlyList<Metric>?> ReadAsync(CancellationToken ended) =>
            await reader.Batches.WaitToReadAsync(ended) ? await reader.Batches.ReadAsync(ended) : null;

        async Task PublishAsync(IReadOnlyList<Metric> metrics)
        {
            var request = new V1.PublishRequest();
            request.Metrics.Add(metrics.Select(MetricMapper.ToMessage));
            await _client.PublishAsync(request, deadline: DateTime.UtcNow + CallLimit, cancellationToken: cancellationToken);
            alive();
        }
    }

    /// <summary>Passes metrics through a <see cref="RenewalBuffer"/> until their source returns null.</summary>
    private async Task ForwardAsync(
        Func<CancellationToken, Task<IReadOnlyList<Metric>?>> readAsync,
        Func<IReadOnlyList<Metric>, Task> sendAsync,
        TimeSpan maxDelay,
        CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var (buffer, reading) = (new RenewalBuffer(maxDelay), readAsync(ending.Token));
        try
        {
            while (true)
            {
                if (buffer.GetDelay(GoTime.Now(clock)) is { } delay && !await ArrivesWithinAsync(delay))
                {
                    await sendAsync(buffer.Take(GoTime.Now(clock)));
                    continue;
                }

                if (await reading is not { } metrics)
                    return;
                buffer.Add(metrics, GoTime.Now(clock));
                reading = readAsync(ending.Token);
            }
        }
        finally
        {
            await ending.CancelAsync();
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<bool> ArrivesWithinAsync(TimeSpan delay)
        {
            if (delay == TimeSpan.Zero)
                return false;
            await ((Task)reading).WaitAsync(delay, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            return reading.IsCompleted;
        }
    }
}
