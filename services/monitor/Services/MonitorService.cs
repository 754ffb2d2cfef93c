using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Monitor.HostedServices;
using Cluster.Monitor.Metrics;
using Grpc.Core;
using Contract = Cluster.Contracts.V1.Monitor;

namespace Cluster.Monitor.Services;

/// <summary>The contract <c>Monitor</c>.</summary>
/// <param name="stopping">Cancelled when the process stops: watches end then with UNAVAILABLE instead of holding the stop up.</param>
public sealed class MonitorService(PeerMonitor hub, MonitorWorker runner, CancellationToken stopping) : Contract.MonitorBase
{
    private static readonly Empty EmptyResponse = new();

    /// <inheritdoc/>
    public override Task<Empty> Publish(PublishRequest request, ServerCallContext context)
    {
        // Converted first: an invalid metric rejects the whole request.
        hub.Receive([.. request.Metrics.Select(MetricMapper.ToModel)]);
        return Task.FromResult(EmptyResponse);
    }

    /// <inheritdoc/>
    public override Task<LatestResponse> Latest(LatestRequest request, ServerCallContext context)
    {
        var response = new LatestResponse();
        response.Metrics.Add(hub.Latest(request.Name).Select(MetricMapper.ToMessage));
        return Task.FromResult(response);
    }

    /// <inheritdoc/>
    public override Task<NamesResponse> Names(Empty request, ServerCallContext context)
    {
        var response = new NamesResponse();
        response.Names.Add(hub.Names());
        return Task.FromResult(response);
    }

    /// <inheritdoc/>
    public override Task WatchLatest(Empty request, IServerStreamWriter<WatchLatestResponse> responseStream, ServerCallContext context) =>
        SendAsync(hub.WatchLatest(context.RequestHeaders.GetValue("metrics-origin") == "local"), responseStream, context, change =>
        {
            var response = new WatchLatestResponse();
            response.Metrics.Add(change.Metrics.Select(MetricMapper.ToMessage));
            response.Expired.Add(change.Expired.Select(MetricMapper.ToMessage));
            return response;
        });

    /// <inheritdoc/>
    public override Task WatchAlerts(Empty request, IServerStreamWriter<Alert> responseStream, ServerCallContext context) =>
        SendAsync(hub.WatchAlerts(), responseStream, context, MetricMapper.ToMessage);

    /// <inheritdoc/>
    public override Task WatchOwn(Empty request, IServerStreamWriter<MetricBatch> responseStream, ServerCallContext context) =>
        SendAsync(hub.WatchLocal(), responseStream, context, metrics =>
        {
            var batch = new MetricBatch();
            batch.Metrics.Add(metrics.Select(MetricMapper.ToMessage));
            return batch;
        });

    /// <inheritdoc/>
    public override async Task<Empty> SendInformers(Empty request, ServerCallContext context)
    {
        await runner.RunInformersAsync(context.CancellationToken);
        return EmptyResponse;
    }

    private async Task SendAsync<TItem, TMessage>(
        Subscription<TItem> watch, IServerStreamWriter<TMessage> stream, ServerCallContext context, Func<TItem, TMessage> write)
    {
        using var _ = watch;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        try
        {
            // The first item may be far off, so the headers tell the watcher that its stream is open.
            await context.WriteResponseHeadersAsync([]);
            await foreach (var item in watch.ReadAllAsync(ended.Token))
            {
                // Without the token: one that is cancelled within a write breaks the call as CANCELLED.
                await stream.WriteAsync(write(item));
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the monitor is shutting down"));
        }
        catch (SlowSubscriberException failure)
        {
            throw new RpcException(new Status(StatusCode.Aborted, failure.Message));
        }
    }
}
