using Cluster.Consensus;
using Cluster.Consensus.Pinning;
using Cluster.Model;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Cuts regions off, lets their links flap, and breaks the link between two of them in one direction or in both. No command is given, and
/// each pin must afterwards be in as many regions as before.
/// </summary>
internal sealed class RegionScenario(SimCluster cluster)
{
    private const int PinCount = 6;

    private static readonly TimeSpan RestTimeout = TimeSpan.FromMinutes(10);

    private readonly Random _random = cluster.Random;
    private readonly Dictionary<Content, int> _regionsBefore = [];

    private Content[] Contents { get; } = [.. cluster.Contents.Take(PinCount)];

    private string[] Regions => [.. cluster.Machines.Select(machine => machine.Region).Distinct()];

    /// <summary>Odd seeds have three regions. The others have two, of which one or none is a majority.</summary>
    public static ClusterSettings CreateSettings(int seed)
    {
        var chosen = ClusterSettings.Choose(new(seed));
        return chosen with
        {
            Peers = seed % 2 == 1 ? 6 : seed % 8 == 6 ? 4 : 5,
            Regions = seed % 2 == 1 ? 3 : 2,
            Cluster = chosen.Cluster with { DisableRepinning = false, AutoRebalance = false },
        };
    }

    /// <summary>The network of Raft has only partitions, so that mode gets seeds with two regions.</summary>
    public static RunFeature[] ListFeatures(int seed) => seed % 4 == 0 ? [RunFeature.Raft] : [];

    /// <summary>Runs the scenario on the only thread of the pool. A violation is left in <see cref="SimCluster.Failure"/>.</summary>
    public async Task RunAsync()
    {
        cluster.Scheduler.SeedSharedRandom();
        var play = PlayAsync();
        await cluster.Scheduler.RunUntilAsync(() => play.IsCompleted || cluster.Failure is not null);
        if (!play.IsCompletedSuccessfully)
            cluster.Fail($"the scenario has not ended: {play.Exception?.InnerException}");
        cluster.Machines.ForEach(machine => machine.KillPeer());
        await Scheduler.DrainAsync();
    }

    /// <summary>Pins contents of which the cluster then has the only copies, and notes their regions.</summary>
    public async Task PinAsync()
    {
        ReplicationFactors[] factors = [new(2, 2), new(3, 3), new(2, 3)];
        var operations = cluster.Machines[0].Process!.Get<PinOperations>();
        foreach (var (number, content) in Contents.Index())
        {
            content.IsPublished = true;
            var options = new PinOptions { Replication = factors[number % factors.Length] };
            await operations.PinAsync(PinScope.All, Pin.WithOptions(content.Root.Cid, options), default);
        }

        await RestAsync();
        foreach (var content in Contents)
        {
            content.IsPublished = false;
            _regionsBefore[content] = CountRegions(content);
            Assert.True(_regionsBefore[content] > 1, $"{content} begins in one region");
        }
    }

    /// <summary>Cuts a region off several times. Only the first outage may make new copies.</summary>
    public async Task FlapAsync(string region, double pause)
    {
        cluster.Note("flapping links", $"the link of {region} flaps");
        HashSet<(Machine, Content)>? known = null;
        for (var outage = 0; outage < 3; outage++)
        {
            await CutOffAsync(region, seconds: 90);
            var copies = cluster.Machines.SelectMany(machine => machine.Repo.Pins.Select(content => (machine, content))).ToHashSet();

            // A machine that still has the blocks from an earlier fault pins them without a transfer.
            known ??= [.. cluster.Machines.SelectMany(machine =>
                Contents.Where(content => content.Blocks.All(machine.Repo.HasWhole)).Select(content => (machine, content)))];
            foreach (var (machine, content) in copies.Except(known))
                cluster.Fail($"check of transfers: {content} has travelled again, to {machine}", content);
            await PassAsync(pause);
        }

        await RestAsync();
    }

    /// <summary>Breaks the link between two of three regions. The third still reaches all peers, so no holder may be replaced.</summary>
    public async Task BreakLinkAsync(string from, string to, bool isOneWay, double seconds)
    {
        var before = DescribeHolders();
        cluster.Note(isOneWay ? "links broken in one direction" : "links broken between two regions", $"{from} does not reach {to}");
        cluster.Network.Links.Break(from, to);
        if (!isOneWay)
            cluster.Network.Links.Break(to, from);
        for (var second = 0; second < seconds; second++)
        {
            await PassAsync(1);
            if (Regions.Length > 2 && DescribeHolders() != before)
                cluster.Fail("check of links: a holder is replaced although other peers reach it");
        }

        cluster.Network.Links.Mend();
        Reconnect();
        await RestAsync();
    }

    private async Task PlayAsync()
    {
        foreach (var machine in cluster.Machines)
        {
            machine.SetIpfs(true);
            machine.StartPeer();
        }

        await PassAsync(20);
        await PinAsync();
        for (var fault = 0; fault < 3; fault++)
        {
            var regions = _random.Sample(Regions, 2);
            var seconds = _random.Next(15, 100);
            switch (_random.Next(cluster.Raft is null ? 4 : 2))
            {
                case 0:
                    await CutOffAsync(regions[0], seconds);
                    await RestAsync();
                    break;
                case 1:
                    await FlapAsync(regions[0], pause: _random.Next(1, 40));
                    break;
                case var kind:
                    await BreakLinkAsync(regions[0], regions[1], isOneWay: kind == 2, seconds);
                    break;
            }
        }
    }

    private async Task CutOffAsync(string region, double seconds)
    {
        cluster.Note("outages of regions", $"{region} is cut off");
        var away = cluster.Machines.FindAll(machine => machine.Region == region);
        away.ForEach(machine => machine.Side = 1);
        await PassAsync(seconds);
        away.ForEach(machine => machine.Side = 0);
        Reconnect();
    }

    private void Reconnect()
    {
        cluster.Note("ends of faults", "all links are back");
        cluster.Machines.ForEach(cluster.Network.Greet);
    }

    /// <summary>Waits until all peers agree on the holders, only these have copies, and each pin has its regions again.</summary>
    private async Task RestAsync()
    {
        var end = cluster.Scheduler.Now + RestTimeout;
        do
        {
            await PassAsync(10);
            if (cluster.Scheduler.Now > end && Array.Find(Contents, content => !IsAtRest(content)) is { } open)
                cluster.Fail($"check of regions: {open} is not at rest, and in {CountRegions(open)} regions: {DescribeHolders()}", open);
        }
        while (!Array.TrueForAll(Contents, IsAtRest));
    }

    private bool IsAtRest(Content content) => CountRegions(content) >= _regionsBefore.GetValueOrDefault(content)
        && cluster.Machines.TrueForAll(member => member.Replica!.State.Find(content.Root.Cid) is { LeavingPeers: [] } pin
            && cluster.Machines.TrueForAll(machine => pin.IsAllocatedTo(machine.Id) == machine.Repo.Pins.Contains(content)));

    private int CountRegions(Content content) =>
        cluster.Machines.Where(machine => machine.Repo.Pins.Contains(content)).DistinctBy(machine => machine.Region).Count();

    /// <summary>Lists for each content the machines to which any peer allocates it.</summary>
    private string DescribeHolders() => string.Join("; ", Contents.Select(content =>
    {
        var pins = cluster.Machines.Select(member => member.Replica!.State.Find(content.Root.Cid)).OfType<Pin>().ToList();
        return $"{content} on {string.Join(' ', cluster.Machines.Where(machine => pins.Exists(pin => pin.IsAllocatedTo(machine.Id))))}";
    }));

    /// <summary>Lets time pass. Of only two regions, none may give up its last copy of a pin even for a moment.</summary>
    private async Task PassAsync(double seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            await cluster.Scheduler.DelayAsync(TimeSpan.FromSeconds(1));
            if (Regions.Length == 2 && _regionsBefore.Keys.FirstOrDefault(content => CountRegions(content) < 2) is { } emptied)
                cluster.Fail($"check of transfers: a region has given up its copy of {emptied}, which it has to fetch again", emptied);
        }
    }
}
