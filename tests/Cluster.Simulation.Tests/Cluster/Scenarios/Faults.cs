namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The things that go wrong. Each fault ends by itself, except for lost and rotten data and a lying follower.</summary>
internal sealed partial class Faults(SimCluster cluster)
{
    /// <summary>Together they are shorter than the week for which an unfinished upload is kept.</summary>
    private const int MaxLongFaults = 2;

    private readonly Random _random = cluster.Choices;
    private readonly Oracle _oracle = cluster.Oracle;
    private int _longFaults;

    /// <summary>The sum of all errors that clocks have had, in either direction.</summary>
    public TimeSpan ClockErrors { get; private set; }

    private bool IsPartitioned => cluster.Network.Cut is not null;

    /// <summary>Cuts off one machine or more. A side that is no majority of the original machines counts as faulty.</summary>
    public async Task PartitionAsync()
    {
        if (IsPartitioned)
            return;
        var cut = _random.Sample(cluster.Machines, _random.OneIn(2) ? 1 : _random.Next(1, (cluster.Machines.Count / 2) + 1));
        _oracle.OnDisturbed(2 * cluster.Members.Except(cut).Count() > cluster.Settings.Peers ? cut : cluster.Machines);
        cluster.Network.Cut = cut;
        Array.ForEach(cut, machine => machine.Side = 1);
        cluster.Note("partitions", $"the network cuts off {string.Join(' ', cut.AsEnumerable())}");
        await LastAsync();
        Array.ForEach(cut, machine => machine.Side = 0);
        Array.ForEach(cut, cluster.Network.Greet);
        cluster.Note("ends of faults", "the network heals");
        cluster.Network.Cut = null;
    }

    public Task KillAsync() => RebootAsync(PickMachine());

    /// <summary>Kills the peer of a machine, mostly with its IPFS daemon, and starts both again later.</summary>
    public Task RebootAsync(Machine machine) => StopAsync(machine, "kills", "is killed", () =>
    {
        machine.KillPeer();
        machine.SetIpfs(_random.OneIn(3));
    });

    /// <summary>Kills the peer of a machine and starts it again at once, several times.</summary>
    public async Task RestartOftenAsync()
    {
        var machine = PickMachine();
        _oracle.OnDisturbed([machine]);
        for (var left = 6; left > 0; left--)
        {
            await cluster.Scheduler.DelayAsync(_random.Seconds(3, 10));
            if (machine.IsClaimed || !cluster.Machines.Contains(machine))
                continue;
            machine.IsClaimed = true;
            cluster.Note("quick restarts", $"{machine} is restarted");
            machine.KillPeer();
            await cluster.Scheduler.DelayAsync(_random.Seconds(0.2, 1));
            Restart(machine);
        }
    }

    public Task StopIpfsAsync()
    {
        var machine = PickMachine();
        return StopAsync(machine, "outages of IPFS daemons", "loses its IPFS daemon", () => machine.SetIpfs(false));
    }

    /// <summary>Sets the clock of one machine wrong. Nothing is promised for a majority of wrong clocks.</summary>
    public async Task SkewClockAsync()
    {
        if (cluster.Machines.Exists(other => other.ClockError != TimeSpan.Zero))
            return;
        var machine = PickMachine();
        _oracle.OnDisturbed([machine]);
        machine.ClockError = TimeSpan.FromMinutes(_random.Pick([180, 180, 10, -10, -180]));
        cluster.Graces.OnWrongClock(machine);
        ClockErrors += machine.ClockError.Duration();
        cluster.Note("wrong clocks", $"the clock of {machine} jumps by {machine.ClockError.TotalMinutes} minutes");
        await LastAsync();
        machine.ClockError = TimeSpan.Zero;
        cluster.Note("ends of faults", $"the clock of {machine} is set right");
    }

    public async Task SlowDownAsync()
    {
        var machine = PickMachine();
        _oracle.OnDisturbed([machine]);
        machine.IsSlow = true;
        cluster.Note("slow peers", $"{machine} becomes slow");
        await LastAsync();
        machine.IsSlow = false;
        cluster.Note("ends of faults", $"{machine} is fast again");
    }

    /// <summary>Gives all machines more room. One whose disk was really full is rebooted to get a larger one.</summary>
    public Task EnlargeDisksAsync() => Task.WhenAll(cluster.Machines.ToList().Select(machine =>
    {
        var needsNewDisk = cluster.Graces.HasHadFullDisk(machine);
        machine.Disk = SimDiskSize.Enlarged;
        return needsNewDisk ? RebootAsync(machine) : Task.CompletedTask;
    }));

    /// <summary>Destroys a machine for good if a majority remains. Otherwise a blank one with the same identity takes its place.</summary>
    public void Destroy(Machine machine)
    {
        _oracle.OnDisturbed([machine]);
        machine.SetIpfs(false);
        machine.EraseIpfsDisk();
        if (ErasePeer(machine) && 2 * cluster.Members.Count(other => other != machine) > cluster.Settings.Peers && _random.OneIn(2))
        {
            cluster.Machines.Remove(machine);

            // The others may have had their majority only with this machine.
            if (IsPartitioned)
                _oracle.OnDisturbed(cluster.Machines);
        }
        else if (!machine.IsClaimed)
        {
            machine.IsClaimed = true;
            cluster.Scheduler.Schedule(_random.Seconds(1, 20), () => Restart(machine));
        }
    }

    /// <summary>Takes a machine away with all its copies, even if no majority remains.</summary>
    public void RemoveForGood(Machine machine)
    {
        _oracle.OnIpfsDiskFailing(machine);
        machine.SetIpfs(false);
        ErasePeer(machine);
        cluster.Machines.Remove(machine);
    }

    private Machine PickMachine() => _random.Pick(cluster.Machines);

    private async Task LastAsync()
    {
        var isShort = _random.OneIn(3);
        var isLong = cluster.Has(RunFeature.LongFaults);
        await cluster.Scheduler.DelayAsync(isShort ? _random.Seconds(0.5, 10) : _random.Seconds(15, 35));
        if (isShort || !isLong || _longFaults++ >= MaxLongFaults)
            return;

        // The peers have noticed the fault by now. After the leap they get the time to act on its length.
        var hours = _random.Pick([2, 25, 60]);
        cluster.Count(hours < 24 ? "faults of hours" : "faults of days");
        cluster.Leap(TimeSpan.FromHours(hours));
        await cluster.Scheduler.DelayAsync(_random.Seconds(8, 25));
    }

    /// <summary>Kills a peer and erases its disk. Returns false if the disk stays, because Raft cannot spare it now.</summary>
    private bool ErasePeer(Machine machine)
    {
        machine.KillPeer();
        if (cluster.Raft is not null && !RaftFaults.CanLoseFolder(machine))
            return false;
        machine.ErasePeerDisk();
        _oracle.OnReplicaLost();
        return true;
    }

    public async Task StopAsync(Machine machine, string kind, string text, Action stop)
    {
        if (machine.IsClaimed || !cluster.Machines.Contains(machine))
            return;
        machine.IsClaimed = true;
        _oracle.OnDisturbed([machine]);
        cluster.Note(kind, $"{machine} {text}");
        stop();
        await LastAsync();
        Restart(machine);
    }

    private void Restart(Machine machine)
    {
        machine.IsClaimed = false;
        if (!cluster.Machines.Contains(machine))
            return;
        cluster.Note("ends of faults", $"{machine} is back");
        Boot(machine);
    }

    private void Boot(Machine machine)
    {
        // A blank peer knows only the members that it can reach, and may take its side of a partition for a majority.
        if (IsPartitioned && machine.Replica is null)
            _oracle.OnDisturbed(cluster.Machines);
        if (!machine.IsIpfsUp)
            machine.SetIpfs(true);
        if (machine.Process is null)
            machine.StartPeer();
    }
}
