using Cluster.Consensus.Census;
using Cluster.Hosting;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which the mistake of one user must raise no alarm, and must cost the others neither room nor a grace.
internal sealed partial class ScriptedScenario
{
    private static readonly V1.Caller Ann = new() { User = "ann", Role = V1.Role.Pin };

    /// <summary>Of two requests without a copy, only the one that has had a copy is a loss, on every peer and after a restart.</summary>
    private async Task FailFirstFetchAsync()
    {
        var lost = cluster.Contents[1];
        var late = cluster.Machines[2];
        late.KillPeer();
        await PassAsync(60);
        lost.IsPublished = true;
        await PinAsUserAsync(Bob, lost, copies: 2);
        await PinAsUserAsync(Bob, Subject, copies: 2);
        await UntilAsync(() => cluster.Machines.Count(machine => machine.Repo.Keeps(lost)) == 2);
        lost.IsPublished = false;

        // This peer hears of the requests too late to vouch for them itself.
        await PassAsync(400);
        late.StartPeer();
        await PassAsync(30);
        await ExpectUnfetchedAsync(unavailable: 0);

        foreach (var machine in cluster.Machines)
        {
            machine.KillPeer();
            machine.SetIpfs(false);
            machine.EraseIpfsDisk();
        }

        await PassAsync(5);
        cluster.Machines.ForEach(machine => machine.SetIpfs(true));
        cluster.Machines.ForEach(machine => machine.StartPeer());
        await PassAsync(60);
        await ExpectUnfetchedAsync(unavailable: 1);
    }

    /// <summary>A drain hands two requests without a copy to a late peer. Only the one that has had a copy is a loss.</summary>
    private async Task DrainFirstFetchAsync()
    {
        var lost = cluster.Contents[1];
        var drained = cluster.Machines[1];
        var late = cluster.Machines[2];
        late.KillPeer();
        await PassAsync(90);
        lost.IsPublished = true;
        await PinAsUserAsync(Bob, lost, copies: 2);
        await PinAsUserAsync(Bob, Subject, copies: 2);
        await UntilAsync(() => cluster.Machines.Count(machine => machine.Repo.Keeps(lost)) == 2);
        lost.IsPublished = false;
        await PassAsync(400);
        foreach (var holder in cluster.Machines[..2])
        {
            holder.SetIpfs(false);
            holder.EraseIpfsDisk();
        }

        await PassAsync(5);
        cluster.Machines.ForEach(machine => machine.SetIpfs(true));
        late.StartPeer();
        await PassAsync(90);
        await new Api.JobService.JobServiceClient(Peer.Channel).StartDrainAsync(new() { Peer = $"{drained.Id}" });
        for (var halves = 0; halves < 60; halves++, await PassAsync(0.5))
            Assert.Equal(1, (await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default)).Pins[V1.PinHealth.Unavailable]);

        Assert.False(Recorded!.IsAllocatedTo(drained.Id));
        Assert.True(late.Process!.FindRow(Subject) is { MayBeLost: false, Queueing.IsRepair: false });
        late.KillPeer();
        await PassAsync(5);
        late.StartPeer();
        await PassAsync(400);
        await ExpectUnfetchedAsync(unavailable: 1);
    }

    /// <summary>A drain drops a holder of a request without a copy, and no announcement arrives until the proof has expired.</summary>
    private async Task MissDropOfHolderAsync()
    {
        await PinAsUserAsync(Bob, Subject, copies: 2);
        await PassAsync(400);
        var drained = cluster.Machines[1..].Find(machine => Recorded!.IsAllocatedTo(machine.Id))!;
        cluster.Network.IsGossipReliable = true;
        cluster.Network.LosesAnnouncements = sender => sender.Replica!.State.Find(Subject.Root.Cid)?.IsAllocatedTo(drained.Id) == false;
        await new Api.JobService.JobServiceClient(Peer.Channel).StartDrainAsync(new() { Peer = $"{drained.Id}" });
        await UntilAsync(() => cluster.Machines.Exists(cluster.Network.LosesAnnouncements));
        await PassAsync(70);

        cluster.Network.LosesAnnouncements = null;
        await PassAsync(400);
        await ExpectUnfetchedAsync(unavailable: 0);
    }

    /// <summary>A repair replaces the holder of a request without a copy. That is a loss only until the holder is back.</summary>
    private async Task RepairFirstFetchAsync()
    {
        await PinAsUserAsync(Bob, Subject, copies: 2);
        await PassAsync(400);
        var away = cluster.Machines[1..].Find(machine => Recorded!.IsAllocatedTo(machine.Id))!;
        var receiver = cluster.Machines.Find(machine => !Recorded!.IsAllocatedTo(machine.Id))!;
        away.KillPeer();
        await UntilAsync(() => receiver.Process!.FindRow(Subject) is { IsAllocated: true });
        await PassAsync(200);
        Assert.Equal(1, (await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default)).Pins[V1.PinHealth.Unavailable]);

        away.StartPeer();
        await PassAsync(200);
        await ExpectUnfetchedAsync(unavailable: 0);
        Assert.True(receiver.Process!.FindRow(Subject) is { MayBeLost: false, Queueing.IsRepair: false });
    }

    private async Task ExpectUnfetchedAsync(long unavailable)
    {
        foreach (var machine in cluster.Machines)
        {
            var pins = (await machine.Process!.Get<ICopyCensus>().TakeAsync(new(), null, default)).Pins;
            Assert.Equal((unavailable, 1), (pins[V1.PinHealth.Unavailable], pins[V1.PinHealth.Unfetched]));
        }
    }

    /// <summary>The first leaf passes the quota. The rest is not fetched while a member is off, until the quota is raised.</summary>
    private async Task PauseBeyondQuotaAsync()
    {
        var users = new Api.UserService.UserServiceClient(Peer.Channel);
        var holders = cluster.Machines[..2];
        var last = new SimBlock("last leaf");
        var file = new Content("large", new("root of large"), new("first leaf"), last);
        cluster.AddContent(file);
        await users.CreateUserAsync(new() { Name = Ann.User, Limits = new() { MaxBytes = Content.BlockBytes / 2 } });
        await PassAsync(90);
        cluster.Machines[2].KillPeer();
        await PassAsync(60);
        Peer.Machine.Repo.Put(file.Root);
        Peer.Machine.Repo.Put(file.Leaf);
        await PinAsUserAsync(Ann, file, copies: 2);
        await UntilAsync(() => holders.TrueForAll(holder => holder.Process!.FindRow(file) is { IsPaused: true }));

        file.IsPublished = true;
        await PassAsync(200);
        holders[1].KillPeer();
        await PassAsync(5);
        holders[1].StartPeer();
        await PassAsync(200);
        Assert.All(holders, holder => Assert.True(holder.Repo.Has(file.Leaf) && !holder.Repo.Has(last)));
        foreach (var holder in holders)
        {
            using var snapshot = holder.Process!.Consensus.State.CreateSnapshot();
            Assert.InRange(snapshot.Owned.GetUsage(Ann.User).Bytes, file.Leaf.Size, file.Bytes - last.Size);
        }

        await users.UpdateUserAsync(new() { Name = Ann.User, Limits = new() { MaxBytes = file.Bytes } });
        await PassAsync(30);
        Assert.All(holders, holder => Assert.True(holder.Repo.Keeps(file)));
    }

    /// <summary>One user pins and unpins more than the disks hold, after another has removed a file by mistake.</summary>
    private async Task ChurnBesideMistakeAsync(long quota)
    {
        cluster.Network.IsGossipReliable = true;
        await new Api.UserService.UserServiceClient(Peer.Channel)
            .CreateUserAsync(new() { Name = Ann.User, Limits = new() { MaxBytes = quota } });
        cluster.Machines.ForEach(machine => machine.Disk = new(6 * Subject.Bytes, long.MaxValue));
        await PinAndUnpinAsync(Bob, Subject);

        // The last two contents share leaves with the first two.
        foreach (var content in cluster.Contents.Skip(1).SkipLast(2))
            await PinAndUnpinAsync(Ann, content);

        Assert.All(cluster.Machines, machine => Assert.True(machine.Repo.Keeps(Subject) && !machine.Repo.Keeps(cluster.Contents[1])));

        async Task PinAndUnpinAsync(V1.Caller user, Content content)
        {
            content.IsPublished = true;
            await PinAsUserAsync(user, content, copies: -1);
            await UntilAsync(() => cluster.Machines.TrueForAll(machine => machine.Repo.Keeps(content)));
            await PassAsync(5);
            await new V1.Cluster.ClusterClient(Peer.Channel).UnpinAsync(new() { Cid = content.Cid }, [CallerHeader.Create(user)]);
            await PassAsync(30);
        }
    }

    private async Task PinAsUserAsync(V1.Caller user, Content content, int copies) =>
        await new V1.Cluster.ClusterClient(Peer.Channel).PinAsync(
            new() { Cid = content.Cid, Options = new() { ReplicationFactorMin = copies, ReplicationFactorMax = copies } },
            [CallerHeader.Create(user)]);
}
