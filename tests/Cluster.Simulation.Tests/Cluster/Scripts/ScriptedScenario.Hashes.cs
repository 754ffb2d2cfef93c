using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which something changes while a peer hashes its copy.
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
}
