using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Model;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which the only copy is lost or damaged, and the census must say so.
internal sealed partial class ScriptedScenario
{
    /// <summary>The only holder has lost its disk, and a new write names another peer. That must not make the pin look new.</summary>
    private async Task ReplaceEmptyHolderAsync()
    {
        var holder = cluster.Machines[1];
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => holder.Repo.Keeps(Subject));
        holder.SetIpfs(false);
        holder.EraseIpfsDisk();
        await PassAsync(5);
        holder.SetIpfs(true);
        await UntilAsync(() => holder.Process!.FindRow(Subject) is { State: Tracker.Operations.TrackedPinState.PinQueued });
        await PutAsync(CreatePin(Subject, Peer.Machine));

        for (var halves = 0; halves < 20; halves++)
        {
            await PassAsync(0.5);
            var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
            Assert.Equal(1, summary.Pins[V1.PinHealth.Unavailable]);
        }

        Subject.IsPublished = true;
        await UntilAsync(() => Peer.Machine.Repo.Keeps(Subject));
        await UntilAsync(() => holder.Process!.FindRow(Subject) is null);
    }

    /// <summary>The only holder has lost all its disks, so it cannot report the loss after a new write has replaced it.</summary>
    private async Task ReplaceBlankPeerAsync()
    {
        var holder = cluster.Machines[1];
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => holder.Repo.Keeps(Subject));
        holder.KillPeer();
        holder.ErasePeerDisk();
        holder.EraseIpfsDisk();
        await PutAsync(CreatePin(Subject, Peer.Machine));
        await PassAsync(2);
        holder.StartPeer();
        await PassAsync(5);

        var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
        Assert.Equal(1, summary.Pins[V1.PinHealth.Unavailable]);
    }

    /// <summary>The peer with the only copy dies, and a new write changes the pin from or to one on all peers.</summary>
    private async Task RewriteAfterDeathAsync(bool isOnAllPeersFirst)
    {
        var holder = cluster.Machines[1];
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        holder.Side = isOnAllPeersFirst ? 1 : 0;
        await PutAsync(isOnAllPeersFirst ? OnAllPeers() : CreatePin(Subject, holder));
        await PassAsync(2);
        holder.KillPeer();
        holder.SetIpfs(false);
        await PassAsync(20);
        await PutAsync(isOnAllPeersFirst ? CreatePin(Subject, Peer.Machine) : OnAllPeers());
        await PassAsync(2);

        Assert.True(Peer.FindRow(Subject) is { MayBeLost: true }, "the peer takes the content for a first fetch");
        var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
        Assert.Equal(1, summary.Pins[V1.PinHealth.Unavailable]);

        Pin OnAllPeers() => CreatePin(Subject) with { Options = Copies(-1) };
    }

    /// <summary>A disk rots while its stand-in fetches and hashes the content. That hash must not count when the disk returns.</summary>
    private async Task ReturnDamagedDiskAsync()
    {
        var (holder, disk) = (cluster.Machines[1], cluster.Machines[1].Repo);
        Subject.IsPublished = true;
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => disk.Keeps(Subject));
        await RebootAsync(holder.EraseIpfsDisk);
        await UntilAsync(() => holder.Repo.Keeps(Subject) && holder.Process!.FindRow(Subject) is { HasCopy: true });
        await PassAsync(10);
        await Peer.Get<IPeerCalls>().CallAsync(holder.Id, ScrubHandler.Method, new() { Cid = Subject.Cid, Start = true }, default);
        await UntilAsync(() => holder.Process!.FindRow(Subject) is { WasRead: true } row && row.CheckedAt > row.Since.AddSeconds(5));

        Subject.IsPublished = false;
        disk.Rot(Subject.Leaf);
        await RebootAsync(() => holder.Mount(disk));
        for (var halves = 0; halves < 20; halves++)
        {
            await PassAsync(0.5);
            var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
            Assert.True(summary.Pins[V1.PinHealth.Healthy] == 0, "the copy on the returning disk counts");
        }

        async Task RebootAsync(Action changeDisk)
        {
            holder.KillPeer();
            holder.SetIpfs(false);
            changeDisk();
            await PassAsync(1);
            holder.SetIpfs(true);
            holder.StartPeer();
        }
    }

    /// <summary>A user with at most two copies uploads while two peers of three are down, and later loses a holder.</summary>
    private async Task ReplaceCopyOfLimitedUserAsync()
    {
        var limited = new V1.Caller { User = "ann", Role = V1.Role.Pin };
        await new Api.UserService.UserServiceClient(Peer.Channel)
            .CreateUserAsync(new() { Name = limited.User, Limits = new() { MaxReplication = 2 } });
        var others = cluster.Machines[1..];
        others.ForEach(machine => machine.KillPeer());
        await PassAsync(60);
        await new SimGateway(Peer, limited).AddAsync(new() { Options = PinOptions.Default }, Subject, Subject.Blocks);

        others.ForEach(machine => machine.StartPeer());
        await UntilAsync(() => others.Exists(machine => machine.Repo.Keeps(Subject)));
        await PassAsync(120);
        var holder = Assert.Single(others, machine => machine.Repo.Keeps(Subject));

        holder.KillPeer();
        await UntilAsync(() => others.TrueForAll(machine => machine.Repo.Keeps(Subject)));
    }
}
