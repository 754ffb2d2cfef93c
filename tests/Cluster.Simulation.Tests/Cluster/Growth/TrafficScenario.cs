using System.Globalization;
using Cluster.Consensus;
using Cluster.Consensus.CrdtReplication;
using Cluster.Contracts.V1;
using Cluster.Tracker;
using Libp2p.Pubsub;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Measures what each peer of a cluster without faults receives: at rest, for a pin with three copies, for a read of that pin, for a count
/// of all copies, and for the repair after one peer has died. Apart from the delay of that repair, the settings are the defaults.
/// </summary>
internal sealed class TrafficScenario(SimCluster cluster, GossipsubOptions gossip, TextWriter output)
{
    private const int Copies = 3;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RestTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    private readonly Scheduler _scheduler = cluster.Scheduler;
    private readonly TrafficMeter _traffic = cluster.Network.Traffic = new TrafficMeter(cluster.Machines, gossip);

    private PeerProcess Contacted => cluster.Machines[0].Process!;

    public static ClusterSettings CreateSettings(int peers) => new(
        peers,
        Regions: 1,
        new ClusterOptions { DefaultReplication = new(Copies, Copies), DisableRepinning = false, RepairDelay = TimeSpan.FromSeconds(15) },
        new CrdtOptions(),
        new TrackerOptions())
    {
        PingInterval = TimeSpan.FromSeconds(15),
    };

    /// <summary>Runs the scenario on the only thread of the pool, and prints a line for each work and for each kind of message.</summary>
    public async Task RunAsync()
    {
        _scheduler.SeedSharedRandom();
        var play = PlayAsync();
        await _scheduler.RunUntilAsync(() => play.IsCompleted || cluster.Failure is not null);
        cluster.Machines.ForEach(machine => machine.KillPeer());
        await Scheduler.DrainAsync();
        if (cluster.Failure is { } failure)
            throw new ViolationException(failure);
        await play;
    }

    private async Task PlayAsync()
    {
        _scheduler.Schedule(gossip.HeartbeatInterval, Heartbeat);
        foreach (var machine in cluster.Machines)
        {
            machine.SetIpfs(true);
            machine.StartPeer();
            await _scheduler.DelayAsync(cluster.Settings.PingInterval / cluster.Machines.Count);
        }

        await _scheduler.DelayAsync(RestTime);
        await MeasureAsync("rest", RestTime.TotalSeconds, () => _scheduler.DelayAsync(RestTime));
        await MeasureAsync("pin", cluster.Contents.Count, PinAllAsync);
        await WaitForCopiesAsync();
        await MeasureAsync("read", 1, ReadOneAsync);
        await MeasureAsync("count", 1, CountAllAsync);
        await MeasureAsync("repair", 1, RepairAsync);
    }

    private void Heartbeat()
    {
        _traffic.Heartbeat();
        _scheduler.Schedule(gossip.HeartbeatInterval, Heartbeat);
    }

    /// <summary>Pins one content at a time, so that no two pins share a node of the CRDT.</summary>
    private async Task PinAllAsync()
    {
        foreach (var content in cluster.Contents)
        {
            content.IsPublished = true;
            await new Contracts.V1.Cluster.ClusterClient(Contacted.Channel).PinAsync(new PinRequest { Cid = content.Cid, Options = new() });
            await _scheduler.DelayAsync(Tick / 2);
        }
    }

    private async Task ReadOneAsync()
    {
        var request = new Api.BatchGetPinStatusesRequest { Cids = { cluster.Contents[0].CidText } };
        var count = (await new Api.PinService.PinServiceClient(Contacted.Channel).BatchGetPinStatusesAsync(request)).Statuses[0];
        if (count.GoodCopies != Copies)
            cluster.Fail($"a read has found {count.GoodCopies} copies");
    }

    private async Task CountAllAsync() =>
        await new Api.CopyService.CopyServiceClient(Contacted.Channel).CountCopiesAsync(new());

    private async Task RepairAsync()
    {
        var victim = cluster.Machines.Skip(1).First(machine => machine.Repo.Pins.Count > 0);
        victim.KillPeer();
        cluster.Machines.Remove(victim);
        _traffic.Disconnect(victim);
        var started = _scheduler.Now;
        await WaitForCopiesAsync();
        output.WriteLine($"the repair of {victim.Repo.Pins.Count} copies has taken {(_scheduler.Now - started).TotalSeconds:0} s");
    }

    private async Task WaitForCopiesAsync()
    {
        var deadline = _scheduler.Now + MaxWait;
        while (cluster.Contents.Any(content => cluster.Machines.Count(machine => machine.Repo.Keeps(content)) < Copies))
        {
            if (_scheduler.Now > deadline)
                throw new ViolationException($"copies are missing after {MaxWait.TotalMinutes} minutes");
            await _scheduler.DelayAsync(Tick);
        }

        await _scheduler.DelayAsync(5 * Tick);
    }

    /// <summary>Prints the traffic for one unit of a work. Metrics flow all the time, so only the figures at rest include them.</summary>
    private async Task MeasureAsync(string work, double units, Func<Task> act)
    {
        _traffic.Take();
        await act();
        var received = _traffic.Take().Where(entry => work == "rest" || entry.Key.Kind != TrafficMeter.MetricsKind).ToList();
        Print(work, received);
        foreach (var kind in received.GroupBy(entry => entry.Key.Kind).OrderBy(kind => kind.Key, StringComparer.Ordinal))
            Print("  " + kind.Key, [.. kind]);

        void Print(string name, List<KeyValuePair<(string Kind, int Peer), (long Messages, long Bytes)>> entries)
        {
            var shares = units * cluster.Machines.Count;
            var (messages, bytes) = (entries.Sum(entry => entry.Value.Messages) / shares, entries.Sum(entry => entry.Value.Bytes) / shares);
            var most = entries.GroupBy(entry => entry.Key.Peer).Max(peer => (long?)peer.Sum(entry => entry.Value.Messages)) / units ?? 0;
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{name}: {messages:0.00} messages and {bytes:0} bytes a peer, {most:0.0} at the busiest"));
        }
    }
}
