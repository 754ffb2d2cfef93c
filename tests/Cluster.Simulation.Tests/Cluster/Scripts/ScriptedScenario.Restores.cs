using System.Text;
using Cluster.Consensus;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Gateway.Adder;
using Cluster.Hosting;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using Google.Protobuf;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a restore or an upload meets another change of its pin.
internal sealed partial class ScriptedScenario
{
    /// <summary>The restore is planned for a pin with one copy. That is unpinned, so the saved pin with two is committed.</summary>
    private async Task RestoreWhileUnpinningAsync(PinType type, int depth)
    {
        var holder = cluster.Machines[1];
        await PutAsync(CreatePin(Subject, holder, cluster.Machines[2]) with { Type = type, MaxDepth = depth });
        var saved = Save();
        await PutAsync(CreatePin(Subject, holder) with { Type = type, MaxDepth = depth });
        await PassAsync(15);

        holder.IsSlow = true;
        var restore = new SimGateway(Peer, caller: null).RestoreAsync(saved);
        await UntilAsync(() => holder.Repo.Has(Subject.Leaf));
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        holder.IsSlow = false;

        Assert.Equal(Api.RestoreOutcome.Restored, (await restore).Outcome);
        Assert.Equal(2, cluster.Machines.Count(machine => Recorded!.IsAllocatedTo(machine.Id) && machine.Repo.Secures(Subject)));
    }

    /// <summary>An administrator unpins for all. The request stays, and needs more copies than the claim that the restore writes.</summary>
    private async Task RestoreBesideRequestAsync()
    {
        await new SimGateway(Peer, caller: null).AddAsync(new() { Options = Copies(1) }, Subject, Subject.Blocks);
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks);
        var saved = Save();
        await Peer.Get<PinOperations>().UnpinAsync(PinScope.All.WithForce(true), Subject.Root.Cid, default);
        await UntilAsync(() => !cluster.Machines.Exists(machine => machine.Repo.Pins.Contains(Subject)));

        var result = await new SimGateway(Peer, caller: null).RestoreAsync(saved);

        Assert.Equal((Api.RestoreOutcome.Restored, ""), (result.Outcome, result.Reason));
        Assert.Equal(2, cluster.Machines.Count(machine => Recorded!.IsAllocatedTo(machine.Id) && machine.Repo.Secures(Subject)));
    }

    /// <summary>A peer that is catching up shows a higher write instead of its own, and that write insists on a dead holder.</summary>
    private async Task AddBelowHigherWriteAsync()
    {
        var dead = cluster.Machines[2];
        dead.KillPeer();
        await PassAsync(60);
        var gateway = new SimGateway(Peer, Bob) { AfterWrite = ShowHigherWrite };

        var error = await Assert.ThrowsAsync<RpcException>(() => gateway.AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks));
        Assert.StartsWith("stored 1 of 2 copies", error.Status.Detail);

        void ShowHigherWrite()
        {
            using var transaction = Peer.Consensus.State.Begin();
            transaction.Put(CreatePin(Subject, dead, Peer.Machine) with { HasUserAllocations = true });
            transaction.Commit(Durability.Buffered);
        }
    }

    /// <summary>A backup is taken while only a running upload keeps its base, and is restored after the root was unpinned.</summary>
    private async Task RestoreBaseAsync()
    {
        var pins = Peer.Get<PinOperations>();
        var next = cluster.Contents[1];
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks);
        var delta = new V1.CommitRequest { Pin = CreatePin(next, Peer.Machine).ToMessage() };
        delta.Delta = new() { Base = Subject.Cid, Upload = "key" };
        await new V1.CommitService.CommitServiceClient(Peer.Channel).CommitAsync(delta, [CallerHeader.Create(Bob)]);
        await pins.UnpinAsync(PinScope.FromCaller(Bob), Subject.Root.Cid, default);
        var saved = Save();
        await new Api.UploadService.UploadServiceClient(Peer.Channel).DiscardPiecesAsync(new(), [CallerHeader.Create(Bob)]);
        await pins.UnpinAsync(PinScope.All.WithForce(true), next.Root.Cid, default);
        await UntilAsync(() => Recorded is null);

        await new SimGateway(Peer, caller: null).RestoreAsync(saved);
        await PassAsync(60);
        Assert.Null(Recorded);

        // A peer that has missed an announcement deletes only after the next periodic broadcast.
        await UntilAsync(() => !cluster.Machines.Exists(machine => machine.Repo.Pins.Contains(Subject)));
    }

    /// <summary>A version is restored with its root alone, because all its leaves are those of a base.</summary>
    private async Task RestoreVersionAsync(bool losesBase)
    {
        var next = cluster.Contents[8];
        await new SimGateway(Peer, caller: null).AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks);
        await PassAsync(15);
        var holders = Recorded!.Allocations!;
        var request = Save();
        var lines = request.Lines.ToStringUtf8().Replace($"{Subject.Root.Cid}", $"{next.Root.Cid}", StringComparison.Ordinal);
        request = new() { Lines = ByteString.CopyFromUtf8(lines), Base = Subject.Cid };
        request.Blocks.Add(new Api.RestoredBlock { Cid = next.Cid, Data = next.Root.Bytes });
        if (losesBase)
        {
            await Peer.Get<PinOperations>().UnpinAsync(PinScope.All.WithForce(true), Subject.Root.Cid, default);
            await Assert.ThrowsAsync<RpcException>(() => new SimGateway(Peer, caller: null).RestoreAsync(request));
            Assert.False(Peer.Consensus.State.Contains(next.Root.Cid));
            return;
        }

        var result = await new SimGateway(Peer, caller: null).RestoreAsync(request);

        Assert.Equal((Api.RestoreOutcome.Restored, true), (result.Outcome, result.Completed));
        Assert.Equal(2, cluster.Machines.Count(machine => holders.Contains(machine.Id) && machine.Repo.Secures(next)));
    }

    /// <summary>Unpins the base of a committed delta while the holders are still reading blocks and have not pinned the new root.</summary>
    private async Task UnpinBaseDuringWalkAsync(V1.Caller? caller)
    {
        var next = cluster.Contents[8];
        await new SimGateway(Peer, caller).AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks);
        await PassAsync(15);
        cluster.Machines.ForEach(machine => machine.ExtraWalkTime = TimeSpan.FromSeconds(8));
        cluster.Network.IsGossipReliable = true;

        var parameters = new AddParameters { Options = Copies(2), Car = true, Delta = DeltaPart.Root, Base = Subject.Root.Cid };
        var isCommitted = false;
        var delta = new SimGateway(Peer, caller) { Committed = _ => isCommitted = true }.AddAsync(parameters, next, [next.Root]);
        await UntilAsync(() => isCommitted);
        cluster.Deltas.OnUnpinningLastingBase(Subject, next);
        await Peer.Get<PinOperations>().UnpinAsync(PinScope.FromCaller(caller).WithForce(true), Subject.Root.Cid, default);
        await delta;

        Assert.Equal(2, cluster.Machines.Count(machine => machine.Repo.Keeps(next)));
        await UntilAsync(() => !cluster.Machines.Exists(machine => machine.Repo.Pins.Contains(Subject)));
    }

    /// <summary>Returns the pin and the requests of the subject as a backup has them, with its blocks.</summary>
    private Api.RestoreContentRequest Save()
    {
        using var snapshot = Peer.Consensus.State.CreateSnapshot();
        var lines = Encoding.UTF8.GetString([.. BackupLines.Write(snapshot).SelectMany(part => part.ToArray())])
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => IsSubject(BackupLines.Read(Encoding.UTF8.GetBytes(line))[0]));
        var blocks = Subject.Blocks.Select(block => new Api.RestoredBlock { Cid = block.Cid.ToByteString(), Data = block.Bytes });
        return new() { Lines = ByteString.CopyFromUtf8(string.Join('\n', lines)), Blocks = { blocks } };

        bool IsSubject(Pin entry) => (PinningRequest.TryFromPin(entry, out var request) ? request!.Cid : entry.Cid) == Subject.Root.Cid;
    }
}
