using Cluster.Consensus.Copies;
using Cluster.Consensus.Replication;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a part of the CRDT's history is lost for good.
internal sealed partial class ScriptedScenario
{
    /// <summary>A peer writes twice and loses its disk. Only the follower has the second node, and no peer has the first.</summary>
    private async Task LeaveGapOnFollowerAsync()
    {
        await StoreOnFollowerAsync([Subject]);
        var (writer, first, second) = (cluster.Machines[1], cluster.Contents[1], cluster.Contents[2]);
        var (written, following) = (writer.Process!.Consensus, Follower.Process!.Consensus);
        writer.Side = 1;
        await written.CommitAsync([StateOperation.Put(CreatePin(first, writer))], default);
        await written.CommitAsync([StateOperation.Put(CreatePin(second, writer))], default);
        await PassAsync(1);

        // The slow link lets the writer die while the second node is on its way.
        (Follower.Side, writer.IsSlow) = (1, true);
        following.HeadsAnnounced(writer.Id, written.CurrentHeads());
        await PassAsync(0.09);
        writer.KillPeer();
        writer.ErasePeerDisk();
        (Follower.Side, writer.Side, writer.IsSlow) = (0, 0, false);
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

        var count = await Peer.Get<CopyQueries>().CountAsync(new(), default);
        Assert.Equal(cluster.Machines.Count, count.Peers.Count(holder => holder.Presence == V1.PeerPresence.Present));
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await UntilAsync(() => !Follower.Repo.Secures(Subject));
    }
}
