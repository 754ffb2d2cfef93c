using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Passes the mean size of the local copies to the allocator, so that no pin waits for a size.</summary>
internal sealed class MeanSizeWorker(
    V1.SizeService.SizeServiceClient tracker, IPinAllocator allocator, TimeProvider timeProvider, ILogger logger) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, timeProvider);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                var options = new CallOptions(deadline: timeProvider.GetUtcNow().UtcDateTime + Interval, cancellationToken: stoppingToken);
                var response = await tracker.GetSizesAsync(new V1.GetSizesRequest(), options);
                allocator.SetMeanSize(long.CreateSaturating(response.MeanSize));
            }
            catch (RpcException error)
            {
                PinningLog.MeanSizeUnknown(logger, error.Status.Detail);
            }
        }
    }
}
