using Cluster.Consensus;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Replication;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which an operator wants to retire a machine that has something which no other one has.
internal sealed partial class ScriptedScenario
{
    /// <summary>The only trusted peer that runs has no copy, but no other trusted peer has its last record.</summary>
    private async Task RetireLastPublisherAsync()
    {
        cluster.Machines[1].KillPeer();
        cluster.Machines[2].KillPeer();
        await StoreOnFollowerAsync([Subject]);
        Assert.False(await TryDrainAsync(Peer.Machine), "the drain has ended");
        var refusal = await Assert.ThrowsAsync<ClusterException>(() => CountLastCopiesAsync(Peer.Machine));
        Assert.Contains("no other trusted peer", refusal.Message);

        cluster.Machines[1].StartPeer();
        Assert.True(await TryDrainAsync(Peer.Machine));
        Assert.True(cluster.Machines[1].Replica!.State.Contains(Subject.Root.Cid));
        Assert.Equal(0, await CountLastCopiesAsync(Peer.Machine));
    }

    /// <summary>A volunteer that is down cannot say which pins it has chosen, and the rot of the other copies has not been found.</summary>
    private async Task RetireSilentVolunteerAsync()
    {
        Subject.IsPublished = true;
        await PutAsync(CreatePin(Subject) with { Options = Copies(-1) });
        await UntilAsync(() => cluster.Machines.TrueForAll(machine => machine.Repo.Keeps(Subject)));
        Subject.IsPublished = false;
        Follower.KillPeer();
        Follower.SetIpfs(false);
        cluster.Machines.FindAll(machine => machine != Follower).ForEach(machine => machine.Repo.Rot(Subject.Leaf));

        // Both begin at once, because a follower cannot be drained after it has been forgotten.
        var draining = TryDrainAsync(Follower);
        Assert.Equal(1, await CountLastCopiesAsync(Follower));
        Assert.False(await draining, "the drain has ended");

        // One good copy elsewhere is enough, although the volunteer never answers again.
        await new SimGateway(Peer, caller: null).AddAsync(new() { Options = Copies(-1) }, Subject, Subject.Blocks);
        await UntilAsync(() => Peer.FindRow(Subject) is { IsDamaged: false });
        Assert.True(await TryDrainAsync(Follower));
        Assert.Contains(cluster.Members, member => member.Repo.Keeps(Subject));
    }

    /// <summary>While the check waits for the hash of another pin, the only copy of the subject moves to the stopping peer.</summary>
    private async Task MoveDuringStopCheckAsync()
    {
        cluster.Network.IsGossipReliable = true;
        var stopping = Peer.Machine;
        var shared = cluster.Contents[1];
        Array.ForEach(Subject.Blocks, Holder.Repo.Put);
        Array.ForEach(shared.Blocks, stopping.Repo.Put);
        await PutAsync(CreatePin(Subject, Holder));
        await PutAsync(CreatePin(shared, stopping, Witness));
        await PassAsync(30);

        // The hash finds this damage, and the check then waits for the healing.
        Witness.Repo.Rot(shared.Leaf);
        stopping.Repo.Rot(shared.Leaf);
        var check = CountLastCopiesAsync(stopping);
        await UntilAsync(() => Witness.Process!.FindRow(shared) is { IsDamaged: true });
        await PutAsync(CreatePin(Subject, stopping));
        await UntilAsync(() => !Holder.Repo.Keeps(Subject));
        Assert.False(check.IsCompleted, "the check has ended before the move");

        await Peer.Consensus.CommitAsync([StateOperation.Remove(shared.Root.Cid)], default);
        Assert.Equal(1, await check);
    }

    /// <summary>One peer of two has just died, so its last ping still makes it a member. Only one of two pins needs both peers.</summary>
    private async Task DrainDeadPartnerAsync()
    {
        var (last, dead, twice) = (Peer.Machine, cluster.Machines[1], cluster.Contents[1]);
        Array.ForEach([.. Subject.Blocks, .. twice.Blocks], last.Repo.Put);
        await PutAsync(CreatePin(Subject, last, dead) with { Options = new() { Replication = new(1, 2) } });
        await PutAsync(CreatePin(twice, last, dead));
        await UntilAsync(() => dead.Repo.Keeps(Subject) && dead.Repo.Keeps(twice));
        dead.KillPeer();
        var jobs = new Api.JobService.JobServiceClient(Peer.Channel);
        var id = $"{dead.Id}";

        await SurveyAsync();
        await jobs.StartDrainAsync(new() { Peer = id });
        var first = await SurveyAsync();
        Assert.False(first.Settled);
        Assert.Contains("its last ping", first.Pins.Single(pin => pin.Stage == Api.MoveStage.Queued).Obstacle);
        await UntilAsync(() => !Recorded!.IsAllocatedTo(dead.Id));

        Assert.Single((await SurveyAsync()).Pins);

        // The dry run and all later reports name the same pin and the same cure.
        async Task<Api.MoveReport> SurveyAsync()
        {
            var report = await jobs.GetDrainAsync(new() { Peer = id });
            var blocked = Assert.Single(report.Pins, pin => pin.Stage == Api.MoveStage.Blocked);
            Assert.Equal(twice.CidText, blocked.Cid);
            Assert.Contains("add a peer", blocked.Obstacle);
            return report;
        }
    }

    /// <summary>A local upload of one copy goes to a machine that may be destroyed as soon as the upload has returned.</summary>
    private async Task UploadToDrainedPeerAsync(bool isDrainLate)
    {
        var drained = Peer.Machine;
        var (gateway, jobs) = (new SimGateway(Peer, caller: null), new Api.JobService.JobServiceClient(Peer.Channel));
        if (isDrainLate)
            gateway.BeforeFinish = async () => await jobs.StartDrainAsync(new() { Peer = $"{drained.Id}" });
        else
            Assert.True(await TryDrainAsync(drained));

        await gateway.AddAsync(new() { Options = Copies(1), Local = true }, Subject, Subject.Blocks);
        Assert.Contains(cluster.Machines, machine => machine != drained && machine.Repo.Keeps(Subject));
    }

    /// <summary>Returns whether <c>peers drain --wait</c> succeeds within 100 seconds.</summary>
    private async Task<bool> TryDrainAsync(Machine machine)
    {
        var jobs = new Api.JobService.JobServiceClient(Peer.Channel);
        var id = $"{machine.Id}";
        await jobs.StartDrainAsync(new() { Peer = id });
        for (var polls = 0; polls < 20; polls++, await PassAsync(5))
        {
            if (await jobs.GetDrainAsync(new() { Peer = id }) is { Settled: true, Blocked: 0 })
                return true;
        }

        return false;
    }

    private async Task<long> CountLastCopiesAsync(Machine machine) =>
        (await Peer.Get<CopyQueries>().SummarizeAsync(new() { Stopping = { machine.Peer } }, default)).LastCopies;
}
