using Cluster.Contracts.V1;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using ClusterClient = Cluster.Contracts.V1.Cluster.ClusterClient;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// The faults under which space must still come back. They follow the checks of the cluster at rest, because no pin can reach its factors
/// on a lone peer, or if the IPFS daemons refuse it.
/// </summary>
internal sealed class LateFaults(SimCluster cluster, Users users, Faults faults)
{
    private readonly Random _random = cluster.Choices;

    /// <summary>Lets the faults of the run's features strike, removes some pins, and runs the last check of space.</summary>
    public async Task RunAsync()
    {
        if (cluster.Has(RunFeature.Unpinnable))
            await PinUnpinnableAsync();
        if (cluster.Has(RunFeature.LoneSurvivor) && cluster.Settings.Followers == 0)
            await RetireAllButOneAsync();
        var restarts = cluster.Has(RunFeature.Restarts) ? faults.RestartOftenAsync() : Task.CompletedTask;
        if (cluster.Has(RunFeature.Unpinnable) || cluster.Has(RunFeature.LoneSurvivor) || cluster.Has(RunFeature.Restarts))
        {
            foreach (var content in cluster.Contents.Where(content => cluster.Oracle.GetLedger(content).IsWanted && _random.OneIn(2)))
                await users.GiveUpAsync(content);
            await PassAsync(1, 10);
        }

        await cluster.Space.CheckFreedAsync(users.GiveUpAsync);
        await restarts;
    }

    private async Task PinUnpinnableAsync()
    {
        var content = Folders.CreateSeparate(cluster.Seed);
        var factor = _random.Pick([1, -1]);
        content.IsUnpinnable = true;
        cluster.AddContent(content);
        var request = new PinRequest { Cid = content.Cid };
        request.Options = new() { ReplicationFactorMin = factor, ReplicationFactorMax = factor };
        await TryAsync("pin add", new ClusterClient(cluster.PickPeer()!.Channel).PinAsync(request).ResponseAsync);
        await PassAsync(1, 5);

        // Kubo stores a block before it decodes it.
        foreach (var holder in cluster.Machines.Where(machine => machine.Process?.HasTaken(content) == true))
        {
            Array.ForEach(content.Blocks, holder.Repo.Put);
            cluster.Note("unpinnable copies", $"{holder} has fetched {content}, which it cannot pin", content);
        }
    }

    private async Task RetireAllButOneAsync()
    {
        var last = _random.Pick(cluster.Machines);
        var retired = cluster.Machines.FindAll(each => each != last);
        var jobs = new Api.JobService.JobServiceClient(last.Process!.Channel);
        var drained = retired.FindAll(_ => !_random.OneIn(4));
        cluster.Note("lone survivors", $"all peers but {last} are retired");
        cluster.Oracle.OnDisturbed(cluster.Machines);
        retired.ForEach(cluster.Oracle.OnDraining);
        foreach (var machine in drained)
            await TryAsync("peers drain", jobs.StartDrainAsync(new() { Peer = $"{machine.Id}" }).ResponseAsync);
        await PassAsync(2, 20);
        if (cluster.Raft is null)
            retired.ForEach(faults.RemoveForGood);
        else
            await new RaftFaults(cluster, faults).RemoveAllButAsync(last);
        await PassAsync(1, 40);
        foreach (var machine in drained.Where(_ => _random.OneIn(2)))
            await TryAsync("peers drain --cancel", jobs.CancelDrainAsync(new() { Peer = $"{machine.Id}" }).ResponseAsync);
        if (_random.OneIn(2))
            await faults.RebootAsync(last);
        await PassAsync(2, 10);
    }

    private Task PassAsync(double least, double most) => cluster.Scheduler.DelayAsync(_random.Seconds(least, most));

    private async Task TryAsync(string command, Task call)
    {
        try
        {
            await call;
        }
        catch (RpcException error)
        {
            cluster.Trace($"{command} fails: {error.Status.Detail}");
        }
    }
}
