using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a garbage collection must spare blocks, or in which space must come back.
internal sealed partial class ScriptedScenario
{
    /// <summary>A peer that has kept only its blocks starts while it is cut off, accepts a pin, and is told to collect.</summary>
    private async Task CollectOnBlankPeerAsync()
    {
        var holder = Peer.Machine;
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await PassAsync(5);
        holder.KillPeer();
        holder.ErasePeerDisk();
        holder.Repo.LosePinList();
        holder.Side = 1;
        await PassAsync(1);
        holder.StartPeer();
        await PutAsync(CreatePin(cluster.Contents[1], holder));

        var error = await Assert.ThrowsAsync<RpcException>(CollectAsync);
        Assert.Contains($"ipfs allow-gc {holder.Id}", error.Status.Detail);
        Assert.Contains("--force", (await Assert.ThrowsAsync<RpcException>(AllowCollectionAsync)).Status.Detail);
        holder.Side = 0;
        await PassAsync(10);
        await AllowCollectionAsync();
        await CollectAsync();
        await UntilAsync(() => holder.Repo.Keeps(Subject));
    }

    /// <summary>A peer with a minimum retention has lost all but its blocks, so no record names the removed content among them.</summary>
    private async Task RetainUnknownBlocksAsync()
    {
        // It began with an empty store, so it need not wait at first.
        await CollectAsync();
        await PutAsync(CreatePin(cluster.Contents[1], cluster.Machines[1]));
        await PassAsync(1);
        var holder = Peer.Machine;
        holder.KillPeer();
        holder.ErasePeerDisk();
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PassAsync(1);
        holder.StartPeer();
        await PassAsync(10);

        foreach (var command in (Func<Task>[])[AllowCollectionAsync, CollectAsync])
            Assert.Contains("run for its replicas.min_retention", (await Assert.ThrowsAsync<RpcException>(command)).Status.Detail);
        Assert.True(holder.Repo.Has(Subject.Root));
        cluster.Leap(TimeSpan.FromHours(2));
        await PassAsync(5);
        await AllowCollectionAsync();
        await CollectAsync();
        Assert.False(holder.Repo.Has(Subject.Root));
    }

    /// <summary>The only holder dies, and a new peer gets its blocks. The pin stays allocated to the dead identity.</summary>
    private async Task StartBesideOldBlocksAsync()
    {
        var holder = Peer.Machine;
        var garbage = cluster.Contents[1];
        Array.ForEach([.. Subject.Blocks, .. garbage.Blocks], holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await PassAsync(5);

        await new Faults(cluster).StartNewIdentityAsync(holder);
        await UntilAsync(() => Peer.FindRow(Subject) is { HasCopy: true, IsAllocated: false });
        Assert.True(holder.Repo.Has(garbage.Root));
        await AllowCollectionAsync();
        await CollectAsync();
        await PassAsync(60);

        Assert.Equal((true, false), (holder.Repo.Keeps(Subject), holder.Repo.Has(garbage.Root)));
    }

    /// <summary>The disk of the dead holder has a part of the pin, which stays for as long as the pin is listed.</summary>
    private async Task KeepPartialCopyAsync()
    {
        var holder = Peer.Machine;
        await HoldAndWaitAsync(holder);
        holder.Repo.DeleteLeaves();
        await new Faults(cluster).StartNewIdentityAsync(holder);
        await PassAsync(30);
        await AllowCollectionAsync();
        await RestartAsync(holder);
        await CollectAsync();

        Assert.True(holder.Repo.Has(Subject.Root));
        Assert.False(Peer.FindRow(Subject)!.HasCopy);
        await UntilAsync(() => Peer.ListHolds().Groups.Single().Command == $"ipfs-cluster-ctl pin rm {Subject.Root.Cid}");
        await cluster.Space.CheckFreedAsync(
            async content => await Peer.Consensus.CommitAsync([StateOperation.Remove(content.Root.Cid)], default));
        Assert.Empty(holder.Repo.Blocks);
    }

    /// <summary>The IPFS daemon of the new peer refuses to pin the last copy.</summary>
    private async Task RefuseOfferAsync(bool isLasting)
    {
        var holder = Peer.Machine;
        await HoldAndWaitAsync(holder);
        Subject.IsUnpinnable = true;
        await new Faults(cluster).StartNewIdentityAsync(holder);
        await PassAsync(30);
        Subject.IsUnpinnable = isLasting;
        await AllowCollectionAsync();
        await CollectAsync();
        await PassAsync(5);

        Assert.All(Subject.Blocks, block => Assert.True(holder.Repo.HasWhole(block)));
        Assert.Equal(!isLasting, Peer.FindRow(Subject)!.HasCopy);
    }

    /// <summary>Three pins are made by hand: of unlisted content, over a direct pin, and of a pin that another peer lacks.</summary>
    private async Task ListLeftoversAsync()
    {
        var holder = Peer.Machine;
        var unlisted = cluster.Contents[1];
        var direct = cluster.Contents[2];
        var remote = cluster.Contents[3];
        holder.Repo.Put(direct.Root);
        var pin = CreatePin(direct, holder);
        await PutAsync(pin with { MaxDepth = 0, Options = pin.Options with { Mode = Model.PinMode.Direct } });
        await PutAsync(CreatePin(remote, cluster.Machines[1]));
        await HoldAndWaitAsync(holder);
        holder.Repo.DirectPins.Clear();
        holder.Repo.Pins.UnionWith([unlisted, direct, remote]);

        var group = Assert.Single((await ReadSpareCopiesAsync()).Groups);

        Assert.Equal((Api.SpareReason.Leftover, "ipfs pin rm CID"), (group.Reason, group.Command));
        Assert.Equal([$"{unlisted.Root.Cid}", $"{direct.Root.Cid}"], group.Cids);
    }

    /// <summary>Two pins do not fit, and the missing block of one then arrives with other content.</summary>
    private async Task CompleteRejectedFetchAsync()
    {
        var holder = Peer.Machine;
        holder.Disk = new(Content.BlockBytes * 5L / 2, long.MaxValue);
        holder.Repo.Put(Subject.Root);
        holder.Repo.Put(cluster.Contents[1].Root);
        await RestartAsync(holder);
        foreach (var content in cluster.Contents.Take(2))
            await PutAsync(CreatePin(content, holder));
        await UntilAsync(() => cluster.Contents.Take(2).All(content => Peer.FindRow(content) is { LacksSpace: true, RetryAt: not null }));
        holder.Repo.Put(Subject.Leaf);

        await CollectAsync();

        Assert.Equal(Subject.Blocks, holder.Repo.Blocks);
    }

    /// <summary>The retired peers never answer again, although the last one still has their addresses.</summary>
    private async Task RetireAllButOneAsync()
    {
        var last = Peer.Machine;
        var retired = cluster.Machines[1..];
        await HoldAndWaitAsync(last);
        var jobs = new Api.JobService.JobServiceClient(Peer.Channel);
        foreach (var machine in retired)
            await jobs.StartDrainAsync(new() { Peer = $"{machine.Id}" });
        await PassAsync(10);
        retired.ForEach(machine => machine.KillPeer());
        await PassAsync(60);
        foreach (var machine in retired)
            await jobs.CancelDrainAsync(new() { Peer = $"{machine.Id}" });
        await RestartAsync(last);

        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await UntilAsync(() => !last.Repo.Pins.Contains(Subject));
        await CollectAsync();
        Assert.False(last.Repo.Has(Subject.Root));
    }

    /// <summary>A holder waits for a dead member, and the operator runs the advised drain on a peer that has never met that one.</summary>
    private async Task DrainUnknownMemberAsync()
    {
        var blank = Peer.Machine;
        var holder = cluster.Machines[1];
        var dead = cluster.Machines[2];
        await HoldAndWaitAsync(holder);
        dead.KillPeer();
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await PassAsync(60);
        blank.KillPeer();
        blank.ErasePeerDisk();
        await PassAsync(1);
        blank.StartPeer();
        await PassAsync(60);
        Assert.Equal($"ipfs-cluster-ctl peers drain {dead.Id}", Assert.Single(holder.Process!.ListHolds().Groups).Command);

        await new Api.JobService.JobServiceClient(Peer.Channel).StartDrainAsync(new() { Peer = $"{dead.Id}" });

        await UntilAsync(() => !holder.Repo.Pins.Contains(Subject));
    }

    /// <summary>The holder never runs for an hour. The day for a silent member and the interval of collections pass nevertheless.</summary>
    private async Task RestartEveryHourAsync()
    {
        var holder = Peer.Machine;
        await HoldAndWaitAsync(holder);
        cluster.Machines[2].KillPeer();
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await PassAsync(30);

        var began = cluster.Scheduler.Now;
        while (holder.Repo.Has(Subject.Root))
        {
            Assert.True(cluster.Scheduler.Now - began < TimeSpan.FromHours(30), "the removed content is still stored");
            await RestartAsync(holder);
            cluster.Leap(TimeSpan.FromMinutes(55));
            await PassAsync(4);
        }

        Assert.True(cluster.Scheduler.Now - began >= TimeSpan.FromHours(24), "the silent member was not awaited for a day");
    }

    /// <summary>A full peer cannot collect, because it awaits a change whose author is cut off. It tries again soon afterwards.</summary>
    private async Task CollectAfterLostHeadAsync()
    {
        var holder = Peer.Machine;
        var writer = cluster.Machines[2];
        holder.Disk = new(Subject.Bytes, long.MaxValue);
        await RestartAsync(holder);
        writer.Side = 1;
        await writer.Process!.Consensus.CommitAsync([StateOperation.Put(CreatePin(cluster.Contents[1], writer))], default);
        Peer.Crdt.HeadsAnnounced(writer.Id, writer.Process.Crdt.CurrentHeads());
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await UntilAsync(() => Peer.ListHolds().Groups is [{ Reason: Api.SpareReason.Collection }]);
        Assert.True(holder.Repo.Has(Subject.Root));

        writer.Side = 0;

        await UntilAsync(() => !holder.Repo.Has(Subject.Root) && Peer.ListHolds().Groups is []);
    }

    /// <summary>No peer has a certain older change, so the first catching up after a start waits for it until its timeout.</summary>
    private async Task CollectBesideGapAsync()
    {
        var holder = Peer.Machine;
        var garbage = cluster.Contents[3];
        await ShareGapAsync(WriteTwiceAsync);
        await RestartAsync(holder);
        Array.ForEach(garbage.Blocks, holder.Repo.Put);

        await CollectAsync();

        Assert.Equal((true, false), (Peer.Consensus.AwaitsOlderChanges(), holder.Repo.Has(garbage.Root)));
    }

    /// <summary>A new peer with old blocks gets a pinset that lacks an older change, so only <c>--force</c> lets it collect.</summary>
    private async Task AllowCollectionBesideGapAsync()
    {
        var holder = Peer.Machine;
        var garbage = cluster.Contents[3];
        await ShareGapAsync(WriteTwiceAsync);
        Array.ForEach(garbage.Blocks, holder.Repo.Put);
        await new Faults(cluster).StartNewIdentityAsync(holder);
        await PassAsync(180);

        Assert.Contains("--force", (await Assert.ThrowsAsync<RpcException>(AllowCollectionAsync)).Status.Detail);
        await RestartAsync(holder);
        await new Api.CopyService.CopyServiceClient(Peer.Channel).AllowCollectionAsync(new() { Peer = $"{holder.Id}", Force = true });
        await UntilAsync(() => Peer.ListHolds().Groups.All(group => group.Reason != Api.SpareReason.OldBlocks));
        await CollectAsync();

        Assert.False(holder.Repo.Has(garbage.Root));
    }

    private async Task WriteTwiceAsync(PeerProcess writer)
    {
        foreach (var content in cluster.Contents.Skip(1).Take(2))
            await writer.Consensus.CommitAsync([StateOperation.Put(CreatePin(content, writer.Machine))], default);
    }

    private async Task CollectBesideUnpinnableAsync()
    {
        var holder = Peer.Machine;
        var garbage = cluster.Contents[1];
        Subject.IsUnpinnable = true;
        Array.ForEach([.. Subject.Blocks, .. garbage.Blocks], holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await PassAsync(5);

        await CollectAsync();

        Assert.Equal(Subject.Blocks, holder.Repo.Blocks);
    }

    /// <summary>The list names an upload without a record, and the command in it has the holder pin that upload.</summary>
    private async Task ListUnsettledUploadAsync()
    {
        await UploadUnheardAsync();
        await PassAsync(30);
        cluster.Leap(TimeSpan.FromHours(2));
        await PassAsync(30);
        await RestartAsync(Holder);
        var group = await ReadListAsync();
        Assert.Equal(($"{Subject.Root.Cid}", $"ipfs-cluster-ctl peers drain {Sender.Id}"), (Assert.Single(group.Cids), group.Command));
        Assert.True(group.NeedsOperator);

        await DrainAsync(Sender);
        await DrainAsync(Witness);
        await ExpectRecoveryAsync();

        async Task<Api.SpareGroup> ReadListAsync()
        {
            var tracker = new V1.SpareService.SpareServiceClient(Holder.Process!.Channel);
            return Assert.Single((await tracker.ReportSpareCopiesAsync(new() { CidBytes = 1000 })).Groups);
        }
    }

    private async Task<Api.PeerSpareCopies> ReadSpareCopiesAsync()
    {
        var report = await new Api.CopyService.CopyServiceClient(Peer.Channel).CountSpareCopiesAsync(new() { ListCids = true });
        return report.Peers.Single(each => each.Peer.Id == $"{Peer.Machine.Id}");
    }

    private async Task HoldAndWaitAsync(Machine holder)
    {
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await PassAsync(5);
        Assert.True(holder.Repo.Keeps(Subject));
    }

    private async Task RestartAsync(Machine machine)
    {
        machine.KillPeer();
        await PassAsync(1);
        machine.StartPeer();
        await PassAsync(8);
    }

    private async Task AllowCollectionAsync()
    {
        var copies = new Api.CopyService.CopyServiceClient(Peer.Channel);
        Assert.False((await copies.AllowCollectionAsync(new() { Peer = $"{Peer.Machine.Id}" })).Offering);
    }

    private async Task CollectAsync()
    {
        using var collection = new V1.Connector.ConnectorClient(Peer.Channel).RepoGc(new());
        await collection.ResponseStream.ReadAllAsync().CountAsync();
    }
}
