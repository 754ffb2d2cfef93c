using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a peer could lose the result of a hash.
internal sealed partial class ScriptedScenario
{
    /// <summary>A new write of the record pins the damaged copy again before its hash has ended.</summary>
    private async Task RewriteDuringHashAsync()
    {
        var holder = Peer.Machine;
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await PassAsync(10);
        holder.Repo.Rot(Subject.Leaf);

        await Peer.Get<IPeerCalls>().CallAsync(holder.Id, ScrubHandler.Method, new() { Cid = Subject.Cid, Start = true }, default);
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => !holder.Repo.LastChecks.GetValueOrDefault(Subject, true));

        Assert.True(Peer.FindRow(Subject)!.IsDamaged, "the tracker has dropped the damage that its hash has found");
    }

    /// <summary>A peer loses all but its blocks, and pins the damaged copy again. It must hash that copy without being asked.</summary>
    private async Task ForgetDamageAsync()
    {
        var holder = cluster.Machines[1];
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => holder.Repo.Keeps(Subject));
        await PassAsync(10);
        holder.Repo.Rot(Subject.Leaf);
        await Peer.Get<IPeerCalls>().CallAsync(holder.Id, ScrubHandler.Method, new() { Cid = Subject.Cid, Start = true }, default);
        await UntilAsync(() => holder.Process!.FindRow(Subject) is { IsDamaged: true });

        holder.KillPeer();
        holder.Repo.LosePinList();
        holder.ErasePeerDisk();
        await PassAsync(1);
        holder.StartPeer();
        await UntilAsync(() => holder.Process!.FindRow(Subject) is { HasCopy: true });
        await PassAsync(2);

        Assert.True(holder.Process!.FindRow(Subject)!.IsDamaged, "the peer has not hashed the blocks that it found");
    }
}
