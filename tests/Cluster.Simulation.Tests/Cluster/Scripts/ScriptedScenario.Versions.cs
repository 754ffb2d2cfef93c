using Cluster.Consensus;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which an old version and its update are on different peers.
internal sealed partial class ScriptedScenario
{
    /// <summary>An old version is in its grace when its peer runs short of space. It must stay only if the update is unfinished.</summary>
    private async Task NeedSpaceOfOldVersionAsync(bool isUpdateWhole)
    {
        var holder = Peer.Machine;
        var update = cluster.Contents[3];
        Subject.IsPublished = true;
        update.IsPublished = isUpdateWhole;
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => holder.Repo.Keeps(Subject));
        await PutAsync(CreatePin(update, cluster.Machines[1]) with { Options = Copies(1) with { PinUpdate = Subject.Root.Cid } });
        await PassAsync(30);
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await PassAsync(30);

        var entry = Assert.Single((await ReadSpareCopiesAsync()).Groups);
        Assert.Equal((Api.SpareReason.Grace, "ipfs-cluster-ctl pin purge CID"), (entry.Reason, entry.Command));
        Assert.InRange(entry.RemainingSeconds, 3500, 3600);

        holder.Disk = new(Subject.Bytes, long.MaxValue);
        await PassAsync(300);
        Assert.Equal(!isUpdateWhole, holder.Repo.Keeps(Subject));
        if (isUpdateWhole)
            return;

        entry = Assert.Single((await ReadSpareCopiesAsync()).Groups);
        Assert.Equal((Api.SpareReason.Update, $"{update.Root.Cid}"), (entry.Reason, entry.AwaitedCid));
    }

    /// <summary>A user withdraws an update that nobody can fetch, while another request keeps its CID, and later pins that again.</summary>
    private async Task ChargeReplacedVersionAsync()
    {
        cluster.Network.IsGossipReliable = true;
        var bob = PinScope.FromCaller(Bob);
        var update = cluster.Contents[3];
        var pins = Peer.Get<PinOperations>();
        Subject.IsPublished = true;
        await pins.PinAsync(bob, Pin.WithOptions(Subject.Root.Cid, Copies(-1)), default);
        await PassAsync(30);
        await pins.PinAsync(bob, Pin.WithOptions(update.Root.Cid, Copies(-1) with { PinUpdate = Subject.Root.Cid }), default);
        await pins.UnpinAsync(bob, Subject.Root.Cid, default);
        await pins.PinAsync(PinScope.All, Pin.WithOptions(update.Root.Cid, Copies(-1)), default);
        await pins.UnpinAsync(bob, update.Root.Cid, default);
        await PassAsync(60);
        Assert.True(Peer.Machine.Repo.Keeps(Subject));
        Assert.Equal(Subject.Bytes, Peer.Consensus.State.Owners.GetUsage(Bob.User).Bytes);

        // The update is in its grace when it is pinned again.
        await pins.UnpinAsync(PinScope.All.WithForce(true), update.Root.Cid, default);
        await UntilAsync(() => Peer.Consensus.State.Owners.GetUsage(Bob.User).Bytes == 0);
        await pins.PinAsync(bob, Pin.WithOptions(update.Root.Cid, Copies(-1)), default);
        await PassAsync(10);
        cluster.Leap(TimeSpan.FromHours(2));
        await UntilAsync(() => !cluster.Machines.Exists(machine => machine.Repo.Pins.Contains(Subject)));
    }
}
