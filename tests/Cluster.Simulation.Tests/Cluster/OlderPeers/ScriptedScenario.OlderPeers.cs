using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which the last machine runs v1.1.6.
internal sealed partial class ScriptedScenario
{
    private Machine Older => cluster.Machines.Single(machine => machine.IsOlder);

    private Task PlayBesideOlderPeerAsync(Script script)
    {
        cluster.OlderPeers.Repins = script == Script.OlderPeerRepinsUpdate;
        return script switch
        {
            Script.OlderHolderReboots => PinDuringRebootAsync(isOnAllPeers: false),
            Script.OlderPeerAloneHasFetched => PinDuringRebootAsync(isOnAllPeers: true),
            Script.OlderPeerCopiesMarkBack => CopyMarkBackAsync(),
            Script.OlderPeerRepinsUpdate => RepinUpdateAsync(),
            Script.OlderPeerHasOnlyRoot => WidenUnheardAsync(),
            Script.OlderPeerMeetsMoves => MoveBesideOlderPeerAsync(),
            _ => throw new ArgumentOutOfRangeException(nameof(script)),
        };
    }

    /// <summary>The older peer has not heard that a direct pin has become recursive, and so still calls it pinned.</summary>
    private async Task WidenUnheardAsync()
    {
        Older.Repo.Put(Subject.Root);
        await PutAsync(CreatePin(Subject, Older) with { MaxDepth = 0, Options = Copies(1) with { Mode = PinMode.Direct } });
        await UntilAsync(() => Older.Repo.KeepsRoot(Subject));
        await PassAsync(2);

        var whole = CreatePin(Subject, Older);
        var confirmation = await Peer.Get<Consensus.Copies.ConfirmationClient>().RequestAsync(Older.Id, [whole], default);
        Assert.NotNull(Assert.Single(confirmation).Obstacle);
    }

    /// <summary>The only copy is on the older peer, which is down while the pin is written again with one copy.</summary>
    private async Task PinDuringRebootAsync(bool isOnAllPeers)
    {
        Array.ForEach(Subject.Blocks, Older.Repo.Put);
        var others = cluster.Machines.FindAll(machine => machine != Older);
        others.ForEach(machine => machine.SetIpfs(false));
        await PutAsync(isOnAllPeers ? CreatePin(Subject) with { Options = Copies(-1) } : CreatePin(Subject, Older));
        await UntilAsync(() => Older.Repo.Keeps(Subject));
        Older.KillPeer();
        Older.SetIpfs(false);
        others.ForEach(machine => machine.SetIpfs(true));
        await PassAsync(30);

        await PinByCidAsync(Subject, Copies(1));
        await PassAsync(10);
        Older.SetIpfs(true);
        Older.StartPeer();
        for (var seconds = 0; seconds < 300; seconds++)
        {
            await PassAsync(1);
            Assert.True(cluster.Oracle.CountCopies(Subject) > 0, "the older peer has unpinned the last copy");
        }

        Assert.False(Recorded!.IsAllocatedTo(Older.Id));
        Assert.False(Older.Repo.Keeps(Subject));
    }

    private async Task CopyMarkBackAsync()
    {
        var other = cluster.Contents[3];
        var service = new V1.PinningService.PinningServiceClient(Peer.Channel);
        var id = new PinningRequestIds(Peer.Clock).Next().ToString();
        Subject.IsPublished = other.IsPublished = true;
        await service.AddAsync(new() { Pin = new() { Cid = Subject.Cid }, RequestId = id });
        await PassAsync(10);
        await Older.Process!.Older!.UpdateAsync(Subject.Root.Cid, other);
        await service.RemoveAsync(new() { RequestId = id });
        await UntilAsync(() => cluster.Oracle.CountCopies(Subject) == 0);

        await Older.Process.Older.UpdateAsync(other.Root.Cid, Subject);
        await Older.Process.Older.UnpinAsync(other);
        await PassAsync(300);
        Assert.Equal(cluster.Machines.Count, cluster.Oracle.CountCopies(Subject));
        Assert.False(RequestedContent.IsMarked(Recorded!));
    }

    /// <summary>A lasting pin follows a version that expires, and then the older peer repins it from a dead holder.</summary>
    private async Task RepinUpdateAsync()
    {
        var old = cluster.Contents[3];
        var holder = cluster.Machines[1];
        old.IsPublished = true;
        await PutAsync(CreatePin(old, holder) with { Options = Copies(1) with { ExpireAt = GoTime.FromDateTimeOffset(Tomorrow()) } });
        await PutAsync(CreatePin(Subject, holder) with { Options = Copies(1) with { PinUpdate = old.Root.Cid } });
        await PassAsync(60);
        Assert.Equal(old.Root.Cid, Recorded!.Options.PinUpdate);

        Subject.IsPublished = true;
        await PassAsync(200);
        Assert.False(new OlderReplica(Older).Find(Subject.Root.Cid)!.Options.PinUpdate.IsDefined);
        Assert.False(Recorded!.Options.PinUpdate.IsDefined);
        holder.KillPeer();
        await UntilAsync(() => !Recorded!.IsAllocatedTo(holder.Id));
        Assert.False(Recorded!.Options.HasExpiry);

        DateTimeOffset Tomorrow() => Peer.Clock.GetUtcNow().AddDays(1);
    }

    /// <summary>No order leaves a pin on the older peer alone, but one can take a pin off it.</summary>
    private async Task MoveBesideOlderPeerAsync()
    {
        var jobs = new Api.JobService.JobServiceClient(Peer.Channel);
        var first = cluster.Machines[0];
        var second = cluster.Machines[1];
        Array.ForEach(Subject.Blocks, Older.Repo.Put);
        await PutAsync(CreatePin(Subject, Older));
        await UntilAsync(() => Older.Repo.Keeps(Subject));
        await jobs.StartDrainAsync(new() { Peer = $"{first.Id}" });
        await jobs.StartDrainAsync(new() { Peer = $"{Older.Id}" });
        await PassAsync(60);
        await UntilAsync(() => second.Repo.Keeps(Subject) && !Older.Repo.Keeps(Subject));
        await jobs.CancelDrainAsync(new() { Peer = $"{Older.Id}" });

        var move = jobs.StartMoveAsync(new() { Cid = Subject.CidText, Peers = { $"{Older.Id}" } });
        Assert.Contains("v1.1.6", (await Assert.ThrowsAsync<RpcException>(() => move.ResponseAsync)).Status.Detail);
        await jobs.StartDrainAsync(new() { Peer = $"{second.Id}" });
        await PassAsync(60);
        Assert.Equal([second.Id], Recorded!.Allocations!);
        var report = await jobs.GetDrainAsync(new() { Peer = $"{second.Id}" });
        Assert.Equal(1, report.Blocked);
        Assert.Contains("v1.1.6", $"{report}");
    }

    private async Task PinByCidAsync(Content content, PinOptions options) =>
        await new V1.Cluster.ClusterClient(Peer.Channel).PinAsync(new() { Cid = content.Cid, Options = options.ToMessage() });
}
