using Cluster.Contracts.Api.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The operators, who give orders and take the cluster at its word: a machine that it calls safe to stop is destroyed.</summary>
internal sealed class Operators(SimCluster cluster, Faults faults)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan DrainPatience = TimeSpan.FromSeconds(30);

    private readonly Random _random = cluster.Choices;
    private readonly Oracle _oracle = cluster.Oracle;
    private bool _isRetiring;

    /// <summary>Runs <c>health copies</c>.</summary>
    public Task CheckHealthAsync() => CallAsync("health copies", async peer =>
    {
        var question = _oracle.BeginQuestion(peer.Machine);
        var checkShards = cluster.Shards.BeginHealthCheck(peer.Machine);
        var count = await new CopyService.CopyServiceClient(peer.Channel).CountCopiesAsync(new CountCopiesRequest());
        if (count.Pins.Degraded + count.Pins.Unavailable + count.Pins.Unfetched > 0)
            return;
        cluster.Note("health checks passed", $"health copies passes on {peer.Machine}");
        checkShards();
        _oracle.CheckHealthy(question, count.Peers.Count(holder => holder.State == PeerState.Present));
    });

    /// <summary>Runs <c>peers ok-to-stop</c>, and destroys the machine if the answer is yes.</summary>
    public Task StopIfSafeAsync() => StopIfSafeAsync(_random.Pick(cluster.Machines));

    public Task StopIfSafeAsync(Machine chosen) => RetireAsync("peers ok-to-stop", chosen, async (peer, machine) =>
    {
        var question = _oracle.BeginQuestion(peer.Machine);
        var request = new CheckStopRequest { Peers = { $"{machine.Id}" } };
        if (!(await new CopyService.CopyServiceClient(peer.Channel).CheckStopAsync(request)).Ok)
            return;
        cluster.Note("machines destroyed after ok-to-stop", $"{peer.Machine} says that {machine} is ok to stop, and it is destroyed");
        _oracle.CheckDestruction(question, machine, () => faults.Destroy(machine));
    });

    /// <summary>Runs <c>peers drain --wait</c>, and destroys the machine if that succeeds.</summary>
    public Task DrainAsync() => RetireAsync("peers drain", _random.Pick(cluster.Machines), async (peer, machine) =>
    {
        var jobs = Connect(peer);
        var id = $"{machine.Id}";
        _oracle.OnDraining(machine);
        cluster.Note("drains", $"{machine} is drained through {peer.Machine}");
        await jobs.StartDrainAsync(new() { Peer = id });
        for (var end = cluster.Scheduler.Now + DrainPatience; cluster.Scheduler.Now < end; await cluster.Scheduler.DelayAsync(PollInterval))
        {
            var question = _oracle.BeginQuestion(peer.Machine);
            var report = await jobs.GetDrainAsync(new() { Peer = id });
            if (!report.Ordered || (report.Settled && report.Blocked > 0))
                break;
            if (!report.Settled)
                continue;
            cluster.Note("machines destroyed after a drain", $"{peer.Machine} says that {machine} is drained, and it is destroyed");
            _oracle.CheckDestruction(question, machine, () => faults.Destroy(machine));
            break;
        }

        if (cluster.Machines.Contains(machine))
            await jobs.CancelDrainAsync(new() { Peer = id });
    });

    /// <summary>Runs <c>peers maintenance</c>, and reboots the machine if that is allowed.</summary>
    public Task MaintainAsync() => CallAsync("peers maintenance", async peer =>
    {
        var machine = _random.Pick(cluster.Machines);
        await Connect(peer).StartMaintenanceAsync(new() { Peer = $"{machine.Id}", Duration = new Duration { Seconds = 40 } });
        cluster.Note("maintenances", $"{machine} enters maintenance through {peer.Machine}");
        await faults.RebootAsync(machine);
    });

    public Task RebalanceAsync() => OrderAsync(JobType.Rebalance);

    public Task RepairAsync() => OrderAsync(JobType.Repair);

    public Task MoveAsync() => CallAsync("pin move", async peer =>
    {
        var movable = cluster.Files.Count > 0 && _random.OneIn(2) ? [.. cluster.Files.Select(file => file.Root)] : cluster.Contents;
        var content = _random.Pick(movable);
        var targets = _random.Sample(cluster.Machines, _random.Next(1, 3));
        _oracle.SetSettledHolders(content, []);
        await Connect(peer).StartMoveAsync(new() { Cid = content.CidText, Peers = { targets.Select(target => $"{target.Id}") } });
        _oracle.SetSettledHolders(content, []);
        cluster.Note("moves", $"{content} is moved to {string.Join(' ', targets.AsEnumerable())} through {peer.Machine}", content);
    });

    public Task ScrubAsync() => CallAsync("scrub", async peer =>
    {
        var request = new V1.ScrubPeersRequest { Scrub = new() { Start = true } };
        await new V1.ClusterScrubService.ClusterScrubServiceClient(peer.Channel).ScrubPeersAsync(request);
        cluster.Note("scrubs", $"all copies are scrubbed through {peer.Machine}");
    });

    /// <summary>Drains the machines that were destroyed for good, because their unsettled uploads stay until then.</summary>
    public Task DrainDestroyedAsync() => CallAsync("peers drain", async peer =>
    {
        foreach (var gone in cluster.TrustedPeers.Except(cluster.Machines.Select(machine => machine.Id)))
        {
            // The drain of a forgotten peer is rejected if nothing waits for it, which must not keep the next one from being drained.
            await CallAsync("peers drain", _ => Connect(peer).StartDrainAsync(new() { Peer = $"{gone}" }).ResponseAsync, through: peer);
        }

        await new RaftFaults(cluster, faults).RemoveDestroyedAsync();
    });

    /// <summary>Cancels the drains and maintenances of the machines that still exist.</summary>
    public Task CancelOrdersAsync() => CallAsync("cancelling the orders", async peer =>
    {
        HashSet<string> existing = [.. cluster.Machines.Select(machine => $"{machine.Id}")];
        var jobs = Connect(peer);
        foreach (var job in (await jobs.ListJobsAsync(new())).Jobs.Where(job => existing.Contains(job.Peer)))
        {
            await (job.Type == JobType.Drain
                ? jobs.CancelDrainAsync(new() { Peer = job.Peer })
                : jobs.CancelMaintenanceAsync(new() { Peer = job.Peer }));
        }
    });

    private static JobService.JobServiceClient Connect(PeerProcess peer) => new(peer.Channel);

    private Task OrderAsync(JobType type) => CallAsync($"the order {type}", async peer =>
    {
        if (type == JobType.Rebalance)
            _oracle.OnDisturbed(cluster.Machines);
        await (type == JobType.Rebalance ? Connect(peer).StartRebalanceAsync(new()) : Connect(peer).StartRepairAsync(new()));
        cluster.Note($"orders of a {type}", $"{type} is ordered through {peer.Machine}");
    });

    /// <summary>Retires one machine at a time, because a yes of the cluster reserves nothing.</summary>
    private async Task RetireAsync(string command, Machine machine, Func<PeerProcess, Machine, Task> retire)
    {
        if (_isRetiring || !cluster.Machines.Contains(machine))
            return;
        _isRetiring = true;
        await CallAsync(command, peer => retire(peer, machine));
        _isRetiring = false;
    }

    private async Task CallAsync(string command, Func<PeerProcess, Task> run, PeerProcess? through = null)
    {
        if ((through ?? cluster.PickPeer()) is not { } peer)
            return;
        try
        {
            await run(peer);
        }
        catch (RpcException error)
        {
            cluster.Trace($"{command} fails on {peer.Machine}: {error.Status.Detail}");
        }
    }
}
