using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Copies;

/// <summary>Asks followers for the blocks that they owe, so that an honest one counts again long before it would be replaced.</summary>
internal sealed class SampleRecheckWorker(FollowerSampler sampler, SampleMisses misses, IConsensus consensus) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    public string Name => "follower-rechecks";

    public Pace FirstStep => Pace.Idle;

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var (open, members) = (misses.ListOpen(), await consensus.PeersAsync(cancellationToken));
        await Task.WhenAll(open.GroupBy(static miss => miss.Follower).Where(owed => members.Contains(owed.Key)).Select(async owed =>
        {
            foreach (var miss in owed)
                await sampler.RecheckAsync(miss, cancellationToken);
        }));
        return open.Length > 0 ? Pace.After(Interval) : Pace.Idle;
    }

    public Task WaitAsync(CancellationToken cancellationToken) => sampler.Missed.WaitAsync(cancellationToken);
}
