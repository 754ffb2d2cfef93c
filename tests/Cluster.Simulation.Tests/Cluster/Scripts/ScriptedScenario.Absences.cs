using Cluster.Consensus;
using Cluster.Consensus.Events;
using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Model;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories of a peer that is away for a while, and returns with its disk.
internal sealed partial class ScriptedScenario
{
    /// <summary>A peer misses three updates. When it returns, it has the only reachable copy of a block of the newest version.</summary>
    private async Task MissVersionsAsync(V1.Caller? caller)
    {
        var (absent, others) = (cluster.Machines[2], cluster.Machines[..2]);
        var (scope, pins) = (caller is null ? PinScope.All : PinScope.FromCaller(caller), Peer.Get<PinOperations>());
        Content[] versions = [cluster.Contents[2], Subject, cluster.Contents[3], cluster.Contents[4], cluster.Contents[8]];
        for (var number = 0; number < versions.Length; number++)
        {
            var (version, source) = (versions[number], number > 0 ? versions[number - 1].Root.Cid : default);
            if (number == 2)
                absent.KillPeer();
            version.IsPublished = true;
            await pins.PinAsync(scope, Pin.WithOptions(version.Root.Cid, Copies(-1) with { PinUpdate = source }), default);
            await PassAsync(10);
            version.IsPublished = false;
            if (source.IsDefined)
                await pins.UnpinAsync(scope, source, default);
            await UntilAsync(() => !source.IsDefined || !Peer.Consensus.State.Contains(source));
        }

        others.ForEach(machine => machine.SetIpfs(false));
        absent.StartPeer();
        await PassAsync(100);
        Assert.False(absent.Process!.Consensus.State.Contains(Subject.Root.Cid));
        Assert.True(absent.Repo.Keeps(Subject), "the last whole version has gone before the newest was fetched");

        others.ForEach(machine => machine.SetIpfs(true));
        await PassAsync(600);
        Assert.Equal([versions[^1]], absent.Repo.Pins);
    }

    /// <summary>A holder is cut off until it is replaced, and returns while the replacement is still fetching.</summary>
    private async Task ReturnDuringRepairAsync(int holder)
    {
        var (away, staying, spare) = (cluster.Machines[holder], cluster.Machines[(holder + 1) % 3], cluster.Machines[(holder + 2) % 3]);
        Subject.IsPublished = true;
        await PutAsync(CreatePin(Subject, away, staying));
        await PassAsync(60);
        (Subject.IsPublished, spare.ExtraFetchTime, away.Side) = (false, TimeSpan.FromMinutes(10), 1);
        await UntilAsync(() => !IsAllocatedTo(away));

        away.Side = 0;
        await UntilAsync(() => IsAllocatedTo(away) && !IsAllocatedTo(spare));
        await PassAsync(300);
        Assert.True(away.Repo.Keeps(Subject) && staying.Repo.Keeps(Subject));
        Assert.Empty(spare.Repo.Pins);
        spare.ExtraFetchTime = TimeSpan.Zero;

        bool IsAllocatedTo(Machine machine) => staying.Process!.Consensus.State.Find(Subject.Root.Cid)!.IsAllocatedTo(machine.Id);
    }

    /// <summary>A holder dies while the only other peer is nearly full. No client reads events meanwhile.</summary>
    private async Task RepairWithoutRoomAsync()
    {
        var (staying, spare, dead) = (cluster.Machines[0], cluster.Machines[1], cluster.Machines[2]);
        (cluster.Network.IsGossipReliable, Subject.IsPublished) = (true, true);
        await PutAsync(CreatePin(Subject, dead, staying));
        await PassAsync(60);
        (Subject.IsPublished, spare.Disk) = (false, new(spare.Repo.Bytes + 1, long.MaxValue));
        await PassAsync(60);
        dead.KillPeer();
        await PassAsync(900);
        Assert.False(Recorded!.IsAllocatedTo(spare.Id));
        Assert.Equal(["peer.away 1"], ListEvents());

        spare.Disk = SimDiskSize.Ample;
        await PassAsync(600);
        Assert.True(spare.Repo.Keeps(Subject));
        Assert.Equal(["peer.replaced 1", "peer.away 1"], ListEvents());
        dead.StartPeer();

        IEnumerable<string> ListEvents() => EventLister.List(Peer.Consensus.State, new(), new(EventTypes.Select(["peer"])), default).Events
            .Where(each => each.Peer == dead.Id.ToString() && each.Type != EventTypes.PeerJoined)
            .Select(static each => $"{each.Type} {each.PinCount}");
    }

    /// <summary>Each peer is away in turn, so that one of them is the coordinator when it returns.</summary>
    private async Task ReturnDuringRepairsAsync()
    {
        cluster.Network.IsGossipReliable = true;
        for (var holder = 0; holder < 3; holder++)
        {
            await ReturnDuringRepairAsync(holder);
            await Peer.Get<PinOperations>().UnpinAsync(PinScope.All, Subject.Root.Cid, default);
            await UntilAsync(() => cluster.Machines.TrueForAll(machine => machine.Repo.Pins.Count == 0));

            // With the blocks of the last round, a replacement would be whole at once.
            cluster.Machines.ForEach(machine => machine.Repo.CollectGarbage(fetching: []));
        }
    }
}
