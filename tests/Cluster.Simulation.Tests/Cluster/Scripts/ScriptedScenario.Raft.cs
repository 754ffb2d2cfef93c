using Cluster.Consensus;

namespace Cluster.Simulation.Tests.Clusters;

// The histories of Raft mode.
internal sealed partial class ScriptedScenario
{
    /// <summary>
    /// A member whose directory has returned from an older copy forms a majority with one that has missed an upload. Both sides of the fork
    /// then have entries of the same term. The member of the first side must stay out, and no upload of either side may lose its copies.
    /// </summary>
    private async Task ForkRaftLogAsync()
    {
        var first = cluster.Machines[0];
        var restored = cluster.Machines[1];
        var lagging = cluster.Machines[2];
        var earlier = cluster.Contents[1];
        var later = cluster.Contents[2];
        await AddAsync(first, Subject);
        await PassAsync(2);
        var copy = restored.CopyRaftFolder();

        await RunOnlyAsync(first, restored);
        await AddAsync(first, earlier);
        await PassAsync(2);
        cluster.Machines.ForEach(machine => machine.KillPeer());
        restored.ReplaceRaftFolder(copy);
        await RunOnlyAsync(restored, lagging);
        await AddAsync(restored, later);

        first.StartPeer();
        await PassAsync(60);
        Assert.True(first.Process!.Consensus.Leader is null, "the member with the other log follows the leader");
        await Assert.ThrowsAsync<ClusterException>(() => PutAsync(CreatePin(cluster.Contents[3], first)));

        // With its vote, the other member would have a majority again.
        lagging.KillPeer();
        await PassAsync(60);
        Assert.Null(restored.Process!.Consensus.Leader);
        Assert.True(first.Replica!.State.Contains(earlier.Root.Cid) && first.Repo.Keeps(earlier));
        Assert.True(restored.Replica!.State.Contains(later.Root.Cid) && restored.Repo.Keeps(later));

        Task AddAsync(Machine machine, Content content) =>
            new SimGateway(machine.Process!, caller: null).AddAsync(new() { Options = Copies(2) }, content, content.Blocks);

        async Task RunOnlyAsync(params Machine[] machines)
        {
            cluster.Machines.ForEach(machine => machine.KillPeer());
            await PassAsync(1);
            Array.ForEach(machines, machine => machine.StartPeer());
            await PassAsync(15);
        }
    }
}
