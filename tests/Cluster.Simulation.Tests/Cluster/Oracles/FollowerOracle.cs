using Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Checks what <c>health copies</c> says about the followers of a cluster that has come to rest.</summary>
internal sealed class FollowerOracle(SimCluster cluster)
{
    /// <summary>Several rounds of samples.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    public async Task CheckAsync()
    {
        var (peer, end) = (cluster.PickPeer()!, cluster.Scheduler.Now + Patience);
        var census = new CopyService.CopyServiceClient(peer.Channel);
        while ((await census.CountCopiesAsync(new())).Peers.Select(FindError).OfType<string>().FirstOrDefault() is { } error)
        {
            if (cluster.Scheduler.Now > end)
                cluster.Fail($"check 19: {peer.Machine} {error}");
            await cluster.Scheduler.DelayAsync(PollInterval);
        }
    }

    private string? FindError(PeerCopies counted)
    {
        if (cluster.Machines.Find(machine => $"{machine.Id}" == counted.Peer.Id) is not { IsFollower: true } follower)
            return null;
        var good = counted.Good;
        if (counted.State == PeerState.FailedSample)
        {
            cluster.Count("followers that failed a sample");
            return follower.HasLostBlocks ? null : $"does not count {follower}, which has never lost a block";
        }

        // A liar does have the copies that need no leaf, which are lists of shards and direct pins, and the shards that it was sent since.
        var real = cluster.AllContents.Count(content => follower.Repo.KeepsRoot(content)
            && (follower.Repo.Keeps(content) || cluster.Oracle.GetLedger(content).MayHaveBeenDirect));
        if (follower.IsLying && good > real)
            return $"counts {good} copies on {follower}, which has {real}";
        if (counted.Sampled > 0)
            cluster.Count("followers that passed their samples");
        return counted.Sampled == good ? null : $"has sampled {counted.Sampled} of the {good} copies on {follower}";
    }
}
