namespace Cluster.Simulation.Tests.Clusters;

// The faults that take blocks away. They spare a peer of v1.1.6, for whose disk nothing is promised.
internal sealed partial class Faults
{
    /// <summary>Replaces the disk of an IPFS daemon by a blank one, and at times that of the peer too.</summary>
    public Task LoseDiskAsync() => LoseDiskAsync(PickMachine());

    /// <summary>Boots a machine without the disk of its IPFS daemon, and later with it again.</summary>
    /// <remarks>
    /// A peer that runs its own Kubo must refuse to start. A Kubo of the operator's makes a new repository in the mount point, and the peer
    /// goes on with it. To the cluster, each of the two changes is then a lost disk.
    /// </remarks>
    public Task UnmountDiskAsync() => UnmountDiskAsync(PickMachine(), isOperatorsKubo: _random.OneIn(2), LastAsync);

    public async Task UnmountDiskAsync(Machine machine, bool isOperatorsKubo, Func<Task> absence)
    {
        if (machine.IsClaimed || machine.IsOlder)
            return;
        machine.IsClaimed = true;

        // A volunteer always runs its own Kubo.
        isOperatorsKubo &= !machine.IsVolunteer;
        _oracle.OnDisturbed([machine]);
        cluster.Note("absent disks", $"{machine} boots without the disk of {(isOperatorsKubo ? "the operator's" : "its own")} Kubo");
        PowerOff(machine);
        await cluster.Scheduler.DelayAsync(_random.Seconds(0.5, 2));

        var disk = machine.Repo;
        var mountPoint = default(SimRepo);
        if (cluster.Machines.Contains(machine) && (isOperatorsKubo || machine.StartsWithoutDisk))
        {
            _oracle.OnIpfsDiskFailing(machine);
            machine.EraseIpfsDisk();
            mountPoint = machine.Repo;
            Boot(machine);
        }

        await absence();

        // An operator may have destroyed the machine meanwhile, and its disk with it.
        if (machine.Repo == mountPoint)
        {
            PowerOff(machine);
            if (!isOperatorsKubo && mountPoint.Pins.FirstOrDefault(content => !disk.Keeps(content)) is { } hidden)
                cluster.Fail($"check 20: {machine} has stored {hidden} in the mount point, where its disk now hides it", hidden);
            _oracle.OnIpfsDiskFailing(machine);
            disk.Leftovers.UnionWith(disk.Pins.Concat(disk.DirectPins));
            disk.LeftoverAnchors.UnionWith(disk.Anchors.Keys);

            // No earlier hash counts for a disk that returns, so its damage is no excuse. A pin that is allocated to the peer only later
            // is a new copy, whose rot waits for a scrub like any other.
            disk.LastChecks.Clear();
            foreach (var damaged in disk.Pins.Where(content => !disk.Keeps(content) && IsExpected(content)))
            {
                disk.LastChecks[damaged] = false;
                disk.UnreadDamage.Add(damaged);
            }

            if (machine.IsLying)
                disk.DeleteLeaves();
            machine.Mount(disk);
            await cluster.Scheduler.DelayAsync(_random.Seconds(0.5, 2));
        }

        Restart(machine);

        bool IsExpected(Content content) => mountPoint!.Pins.Contains(content) || machine.Replica is not { } replica
            || replica.State.Find(content.Root.Cid)?.IsRemoteFor(machine.Id) == false;
    }

    /// <summary>Takes a snapshot of the blocks of a running machine, and later puts it in their place.</summary>
    public Task RestoreBlocksAsync() => RestoreBlocksAsync(PickMachine(), LastAsync);

    public async Task RestoreBlocksAsync(Machine machine, Func<Task> meanwhile)
    {
        var repo = machine.Repo;
        var restore = repo.SnapshotBlocks();
        await meanwhile();
        if (machine.Repo != repo || machine.IsLying || machine.IsOlder)
            return;
        await StopAsync(machine, "restored disks", "gets its blocks from a snapshot", () =>
        {
            _oracle.OnIpfsDiskFailing(machine);
            PowerOff(machine);
            restore();
            repo.LastChecks.Clear();

            // The blocks that have returned without a pin are those of copies that the deletion rule has given up since.
            foreach (var content in cluster.AllContents.Where(content => !repo.Pins.Contains(content)))
                cluster.Collections.OnGivenUp(machine, content);
            _oracle.OnBlocksChanged();
        });
    }

    /// <summary>Loses Kubo's list of pins but not its blocks, at times with the disk of the peer. A collection follows at once.</summary>
    public async Task LosePinListAsync()
    {
        var machine = PickMachine();
        var isWhole = _random.OneIn(2);
        if (machine.IsOlder)
            return;
        await StopAsync(machine, "lost pin lists", isWhole ? "loses everything but its blocks" : "loses its list of pins", () =>
        {
            cluster.Deletions.OnLosingPinList(machine);
            cluster.Collections.OnLosingPinList(machine);
            _oracle.OnIpfsDiskFailing(machine);
            machine.SetIpfs(false);
            machine.Repo.LosePinList();
            if (isWhole)
                ErasePeer(machine);
        });
        await cluster.Scheduler.DelayAsync(_random.Seconds(0, 0.1));
        await cluster.Space.TryCollectAsync(machine);
    }

    /// <summary>Replaces a machine by a new peer that has only its blocks, and tells that to collect garbage.</summary>
    public async Task StartNewIdentityAsync(Machine machine)
    {
        cluster.Note("new identities", $"{machine} dies, and a new peer starts with its blocks");
        _oracle.OnDisturbed(cluster.Machines);
        cluster.Collections.OnLosingPinList(machine);
        _oracle.OnIpfsDiskFailing(machine);
        machine.SetIpfs(false);
        machine.Repo.LosePinList();
        ErasePeer(machine);
        machine.TakeIdentity(cluster.AddIdentity());
        await cluster.Scheduler.DelayAsync(_random.Seconds(1, 10));
        Boot(machine);
        await cluster.Scheduler.DelayAsync(_random.Seconds(0, 5));
        await cluster.Space.TryCollectAsync(machine);
    }

    public Task RotAsync()
    {
        var machine = PickMachine();
        if (_random.PickOrNull(machine.Repo.Pins) is { } content)
        {
            // At times a bad batch of disks hits all copies but one.
            var leaf = PickLeaf(content);
            var others = cluster.Machines.FindAll(other => other != machine && other.Repo.Has(leaf));
            Rot(leaf, others.Count > 0 && (cluster.HasOnlyRot || _random.OneIn(3)) ? others : [machine]);
        }

        return Task.CompletedTask;
    }

    /// <summary>Damages all copies of a content, or takes up to two of its holders down, with or without their disks.</summary>
    public Task StrikeHoldersAsync(Content content)
    {
        var holders = cluster.Machines.FindAll(machine => machine.Repo.Pins.Contains(content));
        if (holders.Count <= 2 && !_random.OneIn(3))
            return Task.WhenAll(holders.Select(holder => _random.OneIn(2) ? RebootAsync(holder) : LoseDiskAsync(holder)));
        Rot(PickLeaf(content), holders);
        return Task.CompletedTask;
    }

    /// <summary>Makes one follower keep only root blocks from now on, while it reports and confirms whole copies.</summary>
    public Task LieAsync()
    {
        var followers = cluster.Machines.FindAll(machine => machine.IsFollower);
        if (followers.Exists(follower => follower.IsLying) || _random.PickOrNull(followers) is not { } liar)
            return Task.CompletedTask;
        cluster.Note("lying followers", $"{liar} deletes its leaves, and lies about them from now on");
        _oracle.OnDisturbed([liar]);
        _oracle.OnIpfsDiskFailing(liar);
        liar.IsLying = true;
        liar.Repo.DeleteLeaves();
        return Task.CompletedTask;
    }

    private static void PowerOff(Machine machine)
    {
        machine.KillPeer();
        machine.SetIpfs(false);
    }

    private Task LoseDiskAsync(Machine machine)
    {
        if (machine.IsOlder)
            return Task.CompletedTask;
        var isWhole = _random.OneIn(2);
        return StopAsync(machine, "lost disks", isWhole ? "loses all its disks" : "loses the disk of its IPFS daemon", () =>
        {
            _oracle.OnIpfsDiskFailing(machine);
            machine.SetIpfs(false);
            machine.EraseIpfsDisk();
            if (isWhole)
                ErasePeer(machine);
        });
    }

    private SimBlock PickLeaf(Content content) => content.HasMoreThanRoot ? _random.Pick(content.Blocks[1..]) : content.Leaf;

    public void Rot(SimBlock leaf, List<Machine> victims)
    {
        victims = victims.FindAll(victim => !victim.IsOlder);
        foreach (var victim in victims.Where(victim => victim.Repo.Has(leaf)))
        {
            cluster.Uploads.OnFailing(victim, leaf);
            cluster.Deletions.OnDamage(victim, leaf);
            victim.HasLostBlocks = true;
            victim.Repo.Rot(leaf);
        }

        _oracle.OnDisturbed(victims);
        _oracle.OnBlocksChanged();
        var files = string.Join(" and ", cluster.AllContents.Where(other => other.Blocks.Contains(leaf)));
        cluster.Note("rotten blocks", $"a block of {files} rots on {string.Join(' ', victims)}");
    }
}
