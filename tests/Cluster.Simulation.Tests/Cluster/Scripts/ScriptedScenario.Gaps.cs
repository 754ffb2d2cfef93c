using Cluster.Consensus.Copies;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Records;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a part of the CRDT's history is missing, for a while or for good.
internal sealed partial class ScriptedScenario
{
    /// <summary>A peer writes twice and loses its disk. Only the follower has the second node, and no peer has the first.</summary>
    private async Task LeaveGapOnFollowerAsync()
    {
        await StoreOnFollowerAsync([Subject]);
        var writer = cluster.Machines[1];
        var first = cluster.Contents[1];
        var second = cluster.Contents[2];
        var written = writer.Process!.Crdt;
        var following = Follower.Process!.Crdt;
        writer.Side = 1;
        await written.CommitAsync([StateOperation.Put(CreatePin(first, writer))], default);
        await written.CommitAsync([StateOperation.Put(CreatePin(second, writer))], default);
        await PassAsync(1);

        // The slow link lets the writer die while the second node is on its way.
        Follower.Side = 1;
        writer.IsSlow = true;
        following.HeadsAnnounced(writer.Id, written.CurrentHeads());
        await PassAsync(0.09);
        writer.KillPeer();
        writer.ErasePeerDisk();
        Follower.Side = 0;
        writer.Side = 0;
        writer.IsSlow = false;
        writer.StartPeer();
        await PassAsync(150);
        Assert.True(following.State.Contains(second.Root.Cid));
        Assert.False(following.State.Contains(first.Root.Cid));

        // Only a response settles the doubt.
        var position = Peer.Consensus.GetPosition();
        Assert.False(following.Includes(position));
        Follower.Side = 1;
        Assert.False(await following.IncludesAsync(Peer.Machine.Id, position, TimeSpan.FromSeconds(5), default));
        Follower.Side = 0;
        await PassAsync(30);

        var count = await Peer.Get<CopyQueries>().SummarizeAsync(new(), default);
        Assert.Equal(cluster.Machines.Count, count.Peers.Count(holder => holder.Presence == V1.PeerPresence.Present));
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await UntilAsync(() => !Follower.Repo.Secures(Subject));
    }

    /// <summary>A peer sends two changes to one follower and loses its disk. The follower must still free what no pin needs.</summary>
    private async Task FreeBesideOrphanedChangesAsync()
    {
        var moved = Subject;
        var rewritten = cluster.Contents[1];
        var old = cluster.Contents[2];
        var update = new Content("update", new("root of update"), old.Leaf);
        cluster.AddContent(update);
        await StoreOnFollowerAsync([moved, rewritten, old]);

        var writer = cluster.Machines[1];
        var other = cluster.Machines[^2];
        writer.Side = Follower.Side = 1;
        var updating = CreatePin(update, Follower) with { Options = Copies(1) with { PinUpdate = old.Root.Cid } };
        await writer.Process!.Crdt.CommitAsync([StateOperation.Put(updating), StateOperation.Put(CreatePin(rewritten, other))], default);
        await UntilAsync(() => Follower.Replica!.State.Contains(update.Root.Cid));
        writer.KillPeer();
        writer.ErasePeerDisk();
        writer.Side = Follower.Side = 0;
        writer.StartPeer();
        await PassAsync(120);
        Assert.True(Follower.Repo.Keeps(rewritten), "the follower has deleted a copy that the trusted peers allocate to it");

        await PutAsync(CreatePin(moved, other));
        await UntilAsync(() => other.Repo.Keeps(moved));

        // The new holder confirms nothing during the release delay, and each check first times out on the orphaned changes.
        await PassAsync(cluster.Settings.Tracker.ReleaseDelay.TotalSeconds);
        await UntilAsync(() => !Follower.Repo.Pins.Contains(moved));

        // A follower that missed the removals would learn of them only from a periodic broadcast, which can take over two minutes.
        cluster.Network.IsGossipReliable = true;
        await Peer.Consensus.CommitAsync([StateOperation.Remove(rewritten.Root.Cid), StateOperation.Remove(old.Root.Cid)], default);
        await UntilAsync(() => !Follower.Repo.Pins.Contains(rewritten));
        await UntilAsync(() => !Follower.Repo.Pins.Contains(old));
    }

    /// <summary>An upload and its record have reached only a follower, whose disk must not count as safe to erase.</summary>
    private async Task StopBesideOrphanedPinAsync()
    {
        var writer = cluster.Machines[1];
        writer.Side = Follower.Side = 1;
        await new SimGateway(writer.Process!, caller: null).AddAsync(new() { Options = Copies(1) }, Subject, Subject.Blocks);
        await UntilAsync(() => Follower.Process!.FindRow(Subject) is { HasCopy: true, InPinset: true });
        await PassAsync(5);
        writer.KillPeer();
        writer.ErasePeerDisk();
        writer.Side = Follower.Side = 0;
        writer.StartPeer();
        await PassAsync(60);

        var copies = new Api.CopyService.CopyServiceClient(Peer.Channel);
        var erase = new Api.CheckStopRequest { Peers = { $"{Follower.Id}" }, Erase = true };
        var refusal = await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => copies.CheckStopAsync(erase).ResponseAsync);
        Assert.Contains($"pin add {Subject.CidText}", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Equal([Subject.CidText], await ListLostAsync());

        await PinByCidAsync(Subject, Copies(1));
        await PassAsync(30);
        Assert.Empty(await ListLostAsync());
        Assert.Equal(1, (await copies.CheckStopAsync(erase)).LastCopies);

        async Task<IEnumerable<string>> ListLostAsync() => (await copies.CountSpareCopiesAsync(new() { ListCids = true })).Peers
            .SelectMany(peer => peer.Groups).Where(group => group.Reason == Api.SpareReason.LostRecord).SelectMany(group => group.Cids);
    }

    /// <summary>A majority has a version, but not the older record of its site.</summary>
    private async Task KeepVersionWithoutSiteAsync()
    {
        var writer = await ShareGapAsync(async process =>
        {
            var sites = new Api.SiteService.SiteServiceClient(process.Channel);
            await sites.CreateSiteAsync(new() { Name = "docs" });
            await sites.PublishSiteAsync(new() { Name = "docs", Cid = $"{Subject.Root.Cid}", SkipBadRules = true });
        });
        Assert.Empty(Peer.Consensus.State.Sites.Current.Sites);
        Assert.Single(Peer.Consensus.State.Sites.Current.Versions);

        await CloseGapAsync(writer);
        var catalog = Peer.Consensus.State.Sites.Current;
        Assert.True(Assert.Single(catalog.GetVersions(Assert.Single(catalog.Sites).Id)).IsLive);
    }

    private async Task KeepPinWithoutRequestAsync() => await CloseGapAsync(await RemoveNewerRequestAsync());

    /// <summary>An administrator's pin expires. A majority lacks a request, but has an automatic write that is based on its hold.</summary>
    private async Task ExpireBesideMissingRequestAsync()
    {
        await PutExpiringAsync(Subject, seconds: 200);
        var writer = await ShareGapAsync(async process =>
        {
            await RequestSubjectAsync(process);
            var held = process.Consensus.State.Find(Subject.Root.Cid)!;
            await process.Consensus.CommitAsync([StateOperation.Reallocate(AllocationChange.Create(held, held))], default);
        });
        Assert.Equal(0, Peer.Consensus.State.Requests.GetTally(Subject.Root.Cid).Count);
        await CloseGapAsync(writer);
    }

    /// <summary>The writer never returns. No pin expires meanwhile, and the wait ends after a day of running time.</summary>
    private async Task OutwaitGapAsync()
    {
        await RemoveNewerRequestAsync();
        await PutExpiringAsync(cluster.Contents[1], seconds: 5);
        await PassAsync(60);

        cluster.Leap(TimeSpan.FromHours(23));
        await PassAsync(60);
        foreach (var machine in cluster.Machines.FindAll(machine => machine.Process is not null))
        {
            machine.KillPeer();
            await PassAsync(1);
            machine.StartPeer();
        }

        await PassAsync(60);
        Assert.NotNull(Recorded);
        Assert.True(Peer.Consensus.State.Contains(cluster.Contents[1].Root.Cid));
        var wait = (await ReadSpareCopiesAsync()).Groups.Single(group => group.Reason == Contracts.Api.V1.SpareReason.MissingChanges);
        Assert.InRange(wait.RemainingSeconds, 3000, 3600);
        await PassAsync(2.5);
        cluster.Leap(TimeSpan.FromHours(2));
        await UntilAsync(() => Recorded is null && !Peer.Consensus.State.Contains(cluster.Contents[1].Root.Cid));
    }

    /// <summary>A user renews a request, and a majority lacks that change when the former expiry passes.</summary>
    private async Task KeepRenewedRequestAsync()
    {
        var expiring = Copies(3) with { ExpireAt = GoTime.FromDateTimeOffset(Peer.Clock.GetUtcNow().AddSeconds(200)) };
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = expiring }, Subject, Subject.Blocks);
        var writer = await ShareGapAsync(async process =>
        {
            using var snapshot = process.Consensus.State.CreateSnapshot();
            var renewed = snapshot.Owned.ListExpiring().Single() with { ExpireAt = GoTime.Zero };
            await process.Consensus.CommitAsync([StateOperation.Put(renewed.ToPin())], default);
            await process.Consensus.CommitAsync([StateOperation.Put(CreatePin(cluster.Contents[1], process.Machine))], default);
        });
        Assert.Equal(1, Peer.Consensus.State.Requests.GetTally(Subject.Root.Cid).Count);
        await CloseGapAsync(writer);
    }

    /// <summary>A majority has only the second of two requests, whose hold has replaced the first one's. That request is removed.</summary>
    private async Task<Machine> RemoveNewerRequestAsync()
    {
        PinningRequest? newer = null;
        var writer = await ShareGapAsync(async process =>
        {
            await RequestSubjectAsync(process);
            await PassAsync(0.1);
            newer = await RequestSubjectAsync(process);
        });
        Assert.Equal(1, Peer.Consensus.State.Requests.GetTally(Subject.Root.Cid).Count);
        await Peer.Consensus.CommitAsync(RequestPlanner.PlanRemoval([newer!]), default);
        await PassAsync(30);
        return writer;
    }

    private async Task<PinningRequest> RequestSubjectAsync(PeerProcess process)
    {
        var planner = new RequestPlanner(process.Consensus.State, process.Get<PinPlanner>());
        var request = new PinningRequest { Id = planner.CreateId(), Cid = Subject.Root.Cid };
        await process.Consensus.CommitAsync(planner.PlanUnowned(request, replaced: null).Operations, default);
        return request;
    }

    private Task PutExpiringAsync(Content content, int seconds) => PutAsync(CreatePin(content, Peer.Machine) with
    {
        Options = Copies(1) with { ExpireAt = GoTime.FromDateTimeOffset(Peer.Clock.GetUtcNow().AddSeconds(seconds)) },
    });

    /// <summary>A peer writes alone, and dies when it has sent only its last node. Returns it after further fetches have failed.</summary>
    private async Task<Machine> ShareGapAsync(Func<PeerProcess, Task> writeAsync)
    {
        var writer = cluster.Machines[1];
        await PassAsync(15);
        writer.Side = 1;
        await writeAsync(writer.Process!);
        await PassAsync(1);
        writer.Side = 0;
        writer.IsSlow = true;
        Peer.Crdt.HeadsAnnounced(writer.Id, writer.Process!.Crdt.CurrentHeads());
        await PassAsync(0.09);
        writer.KillPeer();
        writer.IsSlow = false;
        Array.ForEach(Subject.Blocks, Peer.Machine.Repo.Put);
        await PassAsync(360);
        Assert.False(Peer.Consensus.IsFetching);
        return writer;
    }

    private async Task CloseGapAsync(Machine writer)
    {
        writer.StartPeer();
        await UntilAsync(() => !Peer.Consensus.AwaitsOlderChanges());
        await PassAsync(60);
        Assert.NotNull(Recorded);
        Assert.True(Peer.Machine.Repo.Keeps(Subject));
    }
}
