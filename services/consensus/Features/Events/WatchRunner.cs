using Grpc.Core;

namespace Cluster.Consensus.Events;

/// <summary>Runs calls that have no end of their own, so that they do not hold up the stop of the service.</summary>
internal sealed class WatchRunner(IHostApplicationLifetime lifetime)
{
    public async Task RunAsync(ServerCallContext context, Func<CancellationToken, Task> watch)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        try
        {
            await watch(ended.Token);
        }
        catch (OperationCanceledException) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            throw new RpcException(new(StatusCode.Unavailable, "the service is shutting down; watch again from the last cursor"));
        }
    }
}
