using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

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
        var count = await new CensusService.CensusServiceClient(peer.Channel).CountCopiesAsync(new CountCopiesRequest());
        if (count.Pins.Any(pins => (PinHealth)pins.Key is PinHealth.Degraded or PinHealth.Unavailable && pins.Value > 0))
            return;
        cluster.Note("health checks passed", $"health copies passes on {peer.Machine}");
        checkShards();
        _oracle.CheckHealthy(question, count.Peers.Count(holder => holder.Presence == PeerPresence.Present));
    });

    /// <summary>Runs <c>peers ok-to-stop</c>, and destroys the machine if the answer is yes.</summary>
    public Task StopIfSafeAsync() => StopIfSafeAsync(_random.Pick(cluster.Machines));

    public Task StopIfSafeAsync(Machine chosen) => RetireAsync("peers ok-to-stop", chosen, async (peer, machine) =>
    {
        var question = _oracle.BeginQuestion(peer.Machine);
        var request = new CountCopiesRequest { Stopping = { machine.Peer } };
        if ((await new CensusService.CensusServiceClient(peer.Channel).CountCopiesAsync(request)).LastCopies > 0)
            return;
        cluster.Note("machines destroyed after ok-to-stop", $"{peer.Machine} says that {machine} is ok to stop, and it is destroyed");
        _oracle.CheckDestruction(question, machine, () => faults.Destroy(machine));
    });

    /// <summary>Runs <c>peers drain --wait</c>, and destroys the machine if that succeeds.</summary>
    public Task DrainAsync() => RetireAsync("peers drain", _random.Pick(cluster.Machines), async (peer, machine) =>
    {
        var (placement, order) = (Connect(peer), new PlacementOrder { Type = OrderType.Drain, Peer = machine.Peer });
        _oracle.OnDraining(machine);
        cluster.Note("drains", $"{machine} is drained through {peer.Machine}");
        await placement.StartOrderAsync(new StartOrderRequest { Order = order });
        for (var end = cluster.Scheduler.Now + DrainPatience; cluster.Scheduler.Now < end; await cluster.Scheduler.DelayAsync(PollInterval))
        {
            var question = _oracle.BeginQuestion(peer.Machine);
            var report = (await placement.SurveyMovesAsync(new SurveyMovesRequest { Order = order })).Report;
            if (!report.Ordered || (report.Settled && report.Blocked > 0))
                break;
            if (!report.Settled)
                continue;
            cluster.Note("machines destroyed after a drain", $"{peer.Machine} says that {machine} is drained, and it is destroyed");
            _oracle.CheckDestruction(question, machine, () => faults.Destroy(machine));
            break;
        }

        if (cluster.Machines.Contains(machine))
            await placement.CancelOrderAsync(new CancelOrderRequest { Order = order });
    });

    /// <summary>Runs <c>peers maintenance</c>, and reboots the machine if that is allowed.</summary>
    public Task MaintainAsync() => CallAsync("peers maintenance", async peer =>
    {
        var machine = _random.Pick(cluster.Machines);
        var order = new PlacementOrder { Type = OrderType.Maintenance, Peer = machine.Peer };
        await Connect(peer).StartOrderAsync(new StartOrderRequest { Order = order, DurationNanoseconds = 40_000_000_000 });
        cluster.Note("maintenances", $"{machine} enters maintenance through {peer.Machine}");
        await faults.RebootAsync(machine);
    });

    public Task RebalanceAsync() => OrderAsync(OrderType.Rebalance);

    public Task RepairAsync() => OrderAsync(OrderType.Repair);

    public Task MoveAsync() => CallAsync("pin move", async peer =>
    {
        var movable = cluster.Files.Count > 0 && _random.OneIn(2) ? [.. cluster.Files.Select(file => file.Root)] : cluster.Contents;
        var (content, targets) = (_random.Pick(movable), _random.Sample(cluster.Machines, _random.Next(1, 3)));
        _oracle.SetSettledHolders(content, []);
        await Connect(peer).MovePinAsync(new MovePinRequest { Cid = content.Cid, Peers = { targets.Select(target => target.Peer) } });
        _oracle.SetSettledHolders(content, []);
        cluster.Note("moves", $"{content} is moved to {string.Join(' ', targets.AsEnumerable())} through {peer.Machine}", content);
    });

    public Task ScrubAsync() => CallAsync("scrub", async peer =>
    {
        var request = new ScrubPeersRequest { Scrub = new() { Start = true } };
        await new ClusterScrubService.ClusterScrubServiceClient(peer.Channel).ScrubPeersAsync(request);
        cluster.Note("scrubs", $"all copies are scrubbed through {peer.Machine}");
    });

    /// <summary>Drains the machines that were destroyed for good, because their unsettled uploads stay until then.</summary>
    public Task DrainDestroyedAsync() => CallAsync("peers drain", async peer =>
    {
        foreach (var gone in cluster.TrustedPeers.Except(cluster.Machines.Select(machine => machine.Id)))
        {
            // The drain of a forgotten peer is rejected if nothing waits for it, which must not keep the next one from being drained.
            var order = new PlacementOrder { Type = OrderType.Drain, Peer = ByteString.CopyFrom(gone.Bytes) };
            await CallAsync("peers drain", _ => Connect(peer).StartOrderAsync(new() { Order = order }).ResponseAsync, through: peer);
        }
    });

    /// <summary>Cancels the drains and maintenances of the machines that still exist.</summary>
    public Task CancelOrdersAsync() => CallAsync("cancelling the orders", async peer =>
    {
        HashSet<ByteString> existing = [.. cluster.Machines.Select(machine => machine.Peer)];
        var orders = await Connect(peer).ListOrdersAsync(new ListOrdersRequest());
        foreach (var order in orders.Entries.Select(entry => entry.Order).Where(order => existing.Contains(order.Peer)))
            await Connect(peer).CancelOrderAsync(new CancelOrderRequest { Order = order });
    });

    private static PlacementService.PlacementServiceClient Connect(PeerProcess peer) => new(peer.Channel);

    private Task OrderAsync(OrderType type) => CallAsync($"the order {type}", async peer =>
    {
        if (type == OrderType.Rebalance)
            _oracle.OnDisturbed(cluster.Machines);
        await Connect(peer).StartOrderAsync(new StartOrderRequest { Order = new() { Type = type } });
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
