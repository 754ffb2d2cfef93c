using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a peer's records, its blocks and its list of pins are from different times.
internal sealed partial class ScriptedScenario
{
    /// <summary>The system disk, which also has the list of pins, returns from a snapshot while the peer is cut off.</summary>
    private async Task RestoreRecordsAsync()
    {
        cluster.Network.IsGossipReliable = true;
        var holder = Peer.Machine;
        holder.KillPeer();
        await PassAsync(1);
        var restoreRecords = holder.SnapshotPeerDisk();
        var restorePins = holder.Repo.SnapshotPinList();
        holder.StartPeer();
        await PassAsync(10);
        await HoldAndWaitAsync(holder);

        holder.Side = 1;
        await RestoreAsync(holder, restoreRecords + restorePins);
        await PassAsync(10);
        var refusal = await Record.ExceptionAsync(CollectAsync);

        Assert.Contains($"ipfs allow-gc {holder.Id}", Assert.IsType<RpcException>(refusal).Status.Detail);
        holder.Side = 0;
        cluster.Network.Greet(holder);
        await UntilAsync(() => holder.Repo.Keeps(Subject));
    }

    /// <summary>The blocks return from a snapshot that lacks a hashed copy. That copy must not count until it is healed.</summary>
    private async Task RestoreBlocksAsync()
    {
        cluster.Network.IsGossipReliable = true;
        var holder = cluster.Machines[1];
        holder.Repo.Put(Subject.Root);
        var restore = holder.Repo.SnapshotBlocks();
        await HoldAndWaitAsync(holder);
        await PassAsync(10);
        await Peer.Get<IPeerCalls>().CallAsync(holder.Id, ScrubHandler.Method, new() { Cid = Subject.Cid, Start = true }, default);
        await UntilAsync(() => holder.Process!.FindRow(Subject) is { WasRead: true } row && row.CheckedAt > row.Since.AddSeconds(5));

        await RestoreAsync(holder, restore);
        for (var halves = 0; halves < 20; halves++)
        {
            await PassAsync(0.5);
            Assert.True(await CountAsync(V1.PinHealth.Healthy) == 0, "the copy on the restored disk counts");
        }

        Subject.IsPublished = true;
        await PutAsync(CreatePin(Subject, holder, Peer.Machine));
        await UntilAsync(() => Peer.Machine.Repo.Keeps(Subject));
        await PassAsync(5);
        await Peer.Get<IPeerCalls>().CallAsync(holder.Id, ScrubHandler.Method, new() { Cid = Subject.Cid, Start = true }, default);
        await UntilAsync(() => holder.Repo.Keeps(Subject));
    }

    /// <summary>The list of pins returns from a snapshot. It names content that has been collected, and lacks a later pin.</summary>
    private async Task RestorePinListAsync()
    {
        var holder = Peer.Machine;
        var removed = cluster.Contents[1];
        var byHand = cluster.Contents[2];
        Array.ForEach([.. removed.Blocks, .. byHand.Blocks], holder.Repo.Put);
        holder.Repo.Pins.Add(byHand);
        await PutAsync(CreatePin(removed, holder));
        await UntilAsync(() => holder.Repo.Keeps(removed));
        var restore = holder.Repo.SnapshotPinList();
        await Peer.Consensus.CommitAsync([StateOperation.Remove(removed.Root.Cid)], default);
        await UntilAsync(() => !holder.Repo.Pins.Contains(removed));
        await CollectAsync();
        await HoldAndWaitAsync(holder);

        await RestoreAsync(holder, restore);
        await CollectAsync();

        Assert.DoesNotContain(removed, holder.Repo.Pins);
        Assert.True(holder.Repo.Keeps(byHand));
        await UntilAsync(() => holder.Repo.Keeps(Subject));
    }

    /// <summary>The only copy has moved to a peer that is down, and then loses its pin.</summary>
    private async Task LoseSparePinAsync()
    {
        cluster.Network.IsGossipReliable = true;
        var holder = Peer.Machine;
        var receiver = cluster.Machines[1];
        await HoldAndWaitAsync(holder);
        receiver.KillPeer();
        await PutAsync(CreatePin(Subject, receiver));
        await UntilAsync(() => Peer.FindRow(Subject) is { IsAllocated: false, HasCopy: true });

        await RestoreAsync(holder, holder.Repo.LosePinList);
        await UntilAsync(() => holder.Repo.Keeps(Subject));
        await PassAsync(10);

        Assert.Equal(0, await CountAsync(V1.PinHealth.Unavailable));
        Assert.True(Peer.FindRow(Subject) is { HasCopy: true, WasRead: true }, "the copy has not been hashed");
        Assert.Equal(Subject.Bytes, Peer.FindRow(Subject)!.Size);
    }

    private async Task RestoreAsync(Machine machine, Action restore)
    {
        machine.KillPeer();
        machine.SetIpfs(false);
        await PassAsync(1);
        restore();
        machine.SetIpfs(true);
        machine.StartPeer();
    }

    private async Task<long> CountAsync(V1.PinHealth health) =>
        (await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default)).Pins[health];
}
