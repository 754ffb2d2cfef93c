using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Passes the mean size of the local copies to the allocator, so that no pin waits for a size.</summary>
internal sealed class MeanSizeWorker(V1.SizeService.SizeServiceClient tracker, IPinAllocator allocator, TimeProvider timeProvider) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    public string Name => "mean-size";

    public Pace FirstStep => Pace.After(Interval);

    public TimeSpan RetryDelay => Interval;

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Interval, timeProvider, cancellationToken);
        var response = await tracker.GetSizesAsync(new V1.GetSizesRequest(), cancellationToken: deadline.Token);
        allocator.SetMeanSize(long.CreateSaturating(response.MeanSize));
        return Pace.After(Interval);
    }
}
