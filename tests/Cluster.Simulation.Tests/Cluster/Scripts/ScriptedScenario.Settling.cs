using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which the holder of an upload misses its record, and the only other peer that has fetched the record is down.
internal sealed partial class ScriptedScenario
{
    private Machine Sender => cluster.Machines[0];

    private Machine Holder => cluster.Machines[1];

    private Machine Witness => cluster.Machines[2];

    /// <summary>The sender returns with a blank disk, so its report lacks the record.</summary>
    private async Task LoseSendersPinsetAsync(bool restartsHolder)
    {
        await UploadUnheardAsync();
        if (restartsHolder)
            await RestartHolderAsync();
        Sender.ErasePeerDisk();
        Sender.StartPeer();
        await PassAsync(30);
        if (restartsHolder)
            await RestartHolderAsync();
        await OutlastAsync(Witness);
    }

    /// <summary>The holder follows an earlier unpin, so it is the tracker and not the sweeper that wants to delete the copy.</summary>
    private async Task LoseRecordAfterUnpinAsync()
    {
        Array.ForEach(Subject.Blocks, Holder.Repo.Put);
        await PutAsync(CreatePin(Subject, Holder));
        await UntilAsync(() => Holder.Process!.FindRow(Subject) is { HasCopy: true });
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await UntilAsync(() => Holder.Process!.FindRow(Subject) is { IsInGrace: true });
        await LoseSendersPinsetAsync(restartsHolder: false);
    }

    /// <summary>The upload follows the check of an earlier unpin, so only the holder's connector knows that it is wanted.</summary>
    private async Task UploadBeforeUnpinAsync()
    {
        Array.ForEach(Subject.Blocks, Holder.Repo.Put);
        await PutAsync(CreatePin(Subject, Holder));
        await UntilAsync(() => Holder.Process!.FindRow(Subject) is { HasCopy: true });
        await PassAsync(10);
        Task? upload = null;
        Holder.Process!.Connector.BeforeUnpin = () => upload ??= UploadAsync();

        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await UntilAsync(() => upload is { IsCompleted: true });
        await upload!;
        await PassAsync(1);

        cluster.Deletions.CheckUploads();
        Assert.True(Holder.Repo.Secures(Subject), "the unpin has taken the only copy of the upload");
        Sender.StartPeer();
        await OutlastAsync(Witness);

        async Task UploadAsync()
        {
            await UploadUnheardAsync();
            cluster.Deletions.OnUploaded(Subject, new(Wish.Administrator, Acknowledgement.From(Sender)));

            // Rot in other content excuses nothing.
            var unrelated = new SimBlock("unrelated block");
            Holder.Repo.Put(unrelated);
            new Faults(cluster).Rot(unrelated, [Holder]);
            Holder.Repo.Delete(unrelated);
        }
    }

    private async Task DrainDeadSenderAsync()
    {
        await UploadUnheardAsync();
        await DrainAsync(Sender);
        await OutlastAsync(Witness);
    }

    /// <summary>A follower cannot pin an upload whose record has died with its sender, so its list must ask the operator to.</summary>
    private async Task DrainSenderOfFollowerAsync()
    {
        var gateway = new SimGateway(Peer, caller: null) { Committed = _ => Sender.Side = 1 };
        await gateway.AddAsync(new() { Options = Copies(1) }, Subject, Subject.Blocks);
        Sender.KillPeer();
        await PassAsync(30);
        Assert.Equal($"ipfs-cluster-ctl peers drain {Sender.Id}", Assert.Single(Follower.Process!.ListHolds().Groups).Command);

        await DrainAsync(Sender);
        await PassDaysAsync();
        var lost = Assert.Single(Follower.Process!.ListHolds().Groups);
        Assert.Equal((Api.SpareReason.LostRecord, "ipfs-cluster-ctl pin add CID", ""), (lost.Reason, lost.Command, lost.AwaitedPeer));
        var copies = new Api.CopyService.CopyServiceClient(Holder.Process!.Channel);
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => copies.CheckStopAsync(new() { Peers = { $"{Follower.Id}" } }).ResponseAsync);
        Assert.Contains($"pin add {Subject.CidText}", refusal.Status.Detail, StringComparison.Ordinal);

        await new V1.Cluster.ClusterClient(Holder.Process!.Channel).PinAsync(new() { Cid = Subject.Cid, Options = Copies(1).ToMessage() });
        await PassAsync(60);
        Assert.True(Follower.Repo.Keeps(Subject));
        Assert.Empty(Follower.Process!.ListHolds().Groups);
    }

    /// <summary>An operator can end the wait for a member that will not return. The holder then pins the upload itself.</summary>
    private async Task DrainDeadWitnessAsync()
    {
        await UploadUnheardAsync();
        Sender.ErasePeerDisk();
        Sender.StartPeer();
        await PassDaysAsync();
        Assert.Equal(Witness.Peer, Assert.Single((await BeginCheckAsync()).Unsettled).Sender);

        await DrainAsync(Witness);
        await ExpectRecoveryAsync();
    }

    private async Task ExpectRecoveryAsync()
    {
        await UntilAsync(() => Holder.Process!.FindRow(Subject) is { HasCopy: true, InPinset: true });
        await PassDaysAsync();
        Assert.True(Holder.Repo.Keeps(Subject));
        Assert.StartsWith("recovered upload from ", Holder.Replica!.State.Find(Subject.Root.Cid)!.Options.Name, StringComparison.Ordinal);
        Assert.Empty((await BeginCheckAsync()).Unsettled);
    }

    /// <summary>The witness gives the record to a peer that has answered the holder already, and is then lost and drained.</summary>
    private async Task PassRecordOnAsync()
    {
        await UploadUnheardAsync();
        Sender.ErasePeerDisk();
        Sender.StartPeer();
        await PassAsync(60);
        var next = cluster.Machines[3];
        Witness.Side = next.Side = 1;
        Witness.StartPeer();
        await UntilAsync(() => next.Replica!.State.Contains(Subject.Root.Cid));
        Witness.KillPeer();
        next.KillPeer();
        next.Side = 0;
        await DrainAsync(Witness);
        await OutlastAsync(next);
    }

    /// <summary>A sender that has kept its pinset settles the upload alone, so that a restart makes no peer wait for a dead one.</summary>
    private async Task RestartSenderAsync()
    {
        await UploadUnheardAsync();
        await RestartHolderAsync();
        Sender.StartPeer();
        await PassAsync(30);

        Assert.Empty((await BeginCheckAsync()).Unsettled);
    }

    /// <summary>Uploads one copy to the holder. When only the witness has fetched the record, it and the sender go down.</summary>
    private async Task UploadUnheardAsync()
    {
        var others = cluster.Machines.FindAll(machine => machine != Sender && machine != Witness);
        var gateway = new SimGateway(Peer, caller: null) { Committed = _ => others.ForEach(machine => machine.Side = 1) };
        await gateway.AddAsync(new() { Options = Copies(1) with { UserAllocations = [Holder.Id] } }, Subject, Subject.Blocks);
        await UntilAsync(() => Witness.Replica!.State.Contains(Subject.Root.Cid));
        Sender.KillPeer();
        Witness.KillPeer();
        others.ForEach(machine => machine.Side = 0);
        await PassAsync(1);
        Assert.False(Holder.Replica!.State.Contains(Subject.Root.Cid));
    }

    /// <summary>The copy must stay until the witness brings its record, and must still go after an unpin.</summary>
    private async Task OutlastAsync(Machine witness)
    {
        await PassDaysAsync();
        Assert.True(Holder.Repo.Secures(Subject), "the only copy of the upload is gone");

        witness.StartPeer();
        await UntilAsync(() => Holder.Repo.Keeps(Subject) && Holder.Process!.FindRow(Subject) is { HasCopy: true, InPinset: true });
        await Holder.Process!.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await PassDaysAsync();
        Assert.False(Holder.Repo.Secures(Subject));
    }

    /// <summary>In this time a majority stops waiting for a silent member, and then forgets it.</summary>
    private async Task PassDaysAsync()
    {
        await PassAsync(90);
        for (var days = 0; days < 3; days++)
        {
            cluster.Leap(TimeSpan.FromHours(25));
            await PassAsync(90);
        }
    }

    private async Task RestartHolderAsync()
    {
        Holder.KillPeer();
        await PassAsync(1);
        Holder.StartPeer();
    }

    private async Task DrainAsync(Machine dead) =>
        await new Api.JobService.JobServiceClient(Holder.Process!.Channel).StartDrainAsync(new() { Peer = $"{dead.Id}" });

    private async Task<V1.BeginCheckResponse> BeginCheckAsync() =>
        await new V1.Connector.ConnectorClient(Holder.Process!.Channel).BeginCheckAsync(new() { Cids = { Subject.Cid } });
}
